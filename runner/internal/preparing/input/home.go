package input

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/reach"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// The runtime gets the working directory as its HOME, because it can write there. The checks in this file find files in
// the real home directory that the runtime may need and will not see.

// WarnOfHome warns of the credentials in the real home directory, such as ~/.aws, that this run's providers or backend
// may need and will not see. Call it after init, which installs the providers. initErr is init's error, or nil.
func (r *Root) WarnOfHome(initErr error) {
	var used []string
	if r.backend != "kubernetes" { // the kubernetes backend gets the absolute path of its kubeconfig
		used = append(used, r.backend)
	}
	for _, source := range r.dir.Providers() {
		used = append(used, filepath.Base(source))
	}
	for _, l := range logins {
		if slices.ContainsFunc(slices.Concat(l.providers, l.readers), func(name string) bool { return slices.Contains(used, name) }) {
			r.warnIfMissed(l.folder, "so it may work in another account")
		}
	}
	// An init that a signal has stopped says nothing about a login. One that hung until the deadline may.
	if f, failed := errors.AsType[*failure.Error](initErr); failed && f.Step == "init" && (f.Kind != result.KindInterrupted || f.Reason == result.ReasonDeadline) {
		for _, name := range []string{".gitconfig", ".netrc", ".pgpass"} {
			r.warnIfMissed("~/"+name, "which init may need")
		}
		r.warnOfSSH()
		r.warnOfNamedPaths()
	}
}

// warnOfSSH gives other advice than for the other logins, because ssh ignores HOME.
func (r *Root) warnOfSSH() {
	if isInHome(r.Environ, exists, "~/.ssh") && Getenv(r.runtime.Env.Vars, "GIT_SSH_COMMAND") == "" {
		r.console.Warn("ssh takes its home from /etc/passwd, so it may miss ~/.ssh: if init needs that, name the key and known_hosts in GIT_SSH_COMMAND")
	}
}

// warnOfNamedPaths warns of each path below ~ that exists only in the real home directory, and that the root module,
// its variables or an installed module refers to.
func (r *Root) warnOfNamedPaths() {
	var named reach.Home
	given, names := map[string][]string{}, r.values.Names()
	for name := range r.Module.Variables {
		if slices.Contains(names, name) {
			given[name] = r.values.Leaves(name)
		} else if slices.Contains(r.runtime.Env.Vars, "TF_VAR_"+name+"=") {
			given[name] = []string{""}
		}
		for _, value := range given[name] {
			named.AddPath(value) // only whole values, since a part of a secret would not be masked in the warning
		}
	}
	named.AddModule(r.dir.Root, given)
	for call, dir := range r.tree {
		if call != "" {
			named.AddModule(dir, nil)
		}
	}
	r.namedInHome = named
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(named.Paths, named.Words, named.Listed)))) {
		r.warnIfMissed(name, "which the root names")
	}
}

// CheckHome returns an error if a fileset lists a folder below ~ that has files only in the real home directory. The
// runtime would find none, and could destroy what was made from them. Call it after [Root.InspectModules].
func (r *Root) CheckHome() error {
	for _, folder := range r.namedInHome.Listed {
		if r.onlyRealHome(hasFiles, folder) {
			return failure.Usagef("the runtime gets another HOME, so a fileset finds none of the files in %s, and the apply could destroy what was made of them: "+
				"give --pass-env HOME"+passenv.InWorkspace+", and read a plan first", folder)
		}
	}
	return nil
}

// MissedPaths returns the paths below ~ that the configuration names and that exist only in the real home directory. A
// path that is only a word in a longer string, such as a command, does not count. Call it after [Root.InspectModules].
func (r *Root) MissedPaths() []string {
	missed := slices.DeleteFunc(slices.Concat(r.namedInHome.Paths, r.namedInHome.Listed), func(name string) bool { return !r.onlyRealHome(exists, name) })
	slices.Sort(missed)
	return slices.Compact(missed)
}

func (r *Root) warnIfMissed(name, effect string) {
	if r.onlyRealHome(exists, name) {
		r.console.Warn("the runtime gets another HOME, without " + name + ", " + effect + ": --pass-env HOME passes it" + passenv.InWorkspace)
	}
}

// onlyRealHome reports whether a path that starts with ~ passes the test holds in the runner's home directory, but not
// in the runtime's.
func (r *Root) onlyRealHome(holds func(path string) bool, name string) bool {
	return isInHome(r.Environ, holds, name) && !isInHome(r.runtime.Env.Vars, holds, name)
}

func isInHome(environ []string, holds func(path string) bool, name string) bool {
	home := Getenv(environ, "HOME")
	return home != "" && holds(filepath.Join(home, strings.TrimPrefix(name, "~")))
}

func exists(pattern string) bool {
	matches, _ := filepath.Glob(pattern) // a malformed one has none
	return len(matches) > 0
}

// hasFiles reports whether there is any file below dir. A symbolic link counts as a file, since a mounted Secret
// consists of links.
func hasFiles(dir string) (found bool) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(_ string, entry fs.DirEntry, err error) error {
		if found = err == nil && !entry.IsDir(); found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}
