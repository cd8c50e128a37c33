package folder

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/shell"
)

var (
	envFile    = lazyregexp.New(`^\.env(rc)?($|\.)`)
	varFile    = lazyregexp.New(`\.tfvars(\.json)?$`)
	sampleFile = lazyregexp.New(`\b(example|sample|template|dist)\b`)
)

// isUnused reports whether a file is private, and evidently of no use to the run. A provider may read a .env by default, so
// that also has to be among the excludes of an archive.
func (t *tree) isUnused(path string) bool {
	if !t.isPrivate(path) || isAmong(t.given, path) {
		return false
	}
	if target, err := filepath.EvalSymlinks(path); err == nil && target != path && t.readers.MayRead(target) {
		return false
	}
	return (varFile().MatchString(path) || t.readers.Excludes(path)) && !t.readers.MayRead(path)
}

// checkPrivate refuses the private files in the upload that the run does not seem to need, because colleagues can read
// them there. It does not leave them out, since a script or a downloaded module might then take a default in silence.
// The files in settings may stay.
func (t *tree) checkPrivate(settings []fs.FileInfo) error {
	linked, privateLink := map[string]bool{}, map[string]string{} // by the target of a link
	for link, e := range t.entries {
		switch {
		case e.target == "":
		case t.isPrivate(link):
			privateLink[e.target] = link
		default:
			linked[e.target] = true
		}
	}
	private := slices.DeleteFunc(t.files(), func(path string) bool {
		return !t.isPrivate(path) || slices.Contains(t.exempt, path) || isAmong(t.given, path) || isAmong(settings, path) || linked[path] || t.readers.Reads(path)
	})
	if len(private) == 0 {
		return nil
	}
	first := cmp.Or(privateLink[private[0]], private[0]) // a link brings its target along, whatever the rules say of that
	dir := t.ignoredFrom(first)
	return fmt.Errorf("git does not track %s, and the upload is stored in the cluster: leave out each that no script or module reads, as with the line /%s in %s; "+
		"only if the run needs one, confirm it, as with --include %s", t.firstNames(private), within(dir, first), shell.Quote(filepath.Join(dir, ignoreFile)), shell.Quote(first))
}

// ignoredFrom returns a folder whose .terraformignore has a say about a file. It avoids the file's own folder, which the
// root module may pack into an archive.
func (t *tree) ignoredFrom(file string) string {
	for dir := filepath.Dir(file); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(filepath.Join(dir, ".git")); err == nil || subpath.Contains(dir, t.root) {
			return dir
		}
	}
	return filepath.Dir(file)
}

func statAll(paths []string) (files []fs.FileInfo) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			files = append(files, info)
		}
	}
	return files
}

func isAmong(files []fs.FileInfo, path string) bool {
	info, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(files, func(file fs.FileInfo) bool { return os.SameFile(file, info) })
}

// isPrivate reports whether git does not track a file, and its name is one under which people keep the secrets of their
// shell or of an environment. Without git, nothing tells a private variable file from a shared one.
func (t *tree) isPrivate(path string) bool {
	name := filepath.Base(path)
	isLoaded := filepath.Dir(path) == t.root && root.IsAutoLoaded(name)
	hasValues := varFile().MatchString(name) && !isLoaded && t.workTree != ""
	return (envFile().MatchString(name) || hasValues) && !sampleFile().MatchString(name) && !t.tracked[path]
}
