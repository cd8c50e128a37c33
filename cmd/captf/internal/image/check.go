package image

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/runner/naming"
)

// Level is the severity of a finding.
type Level string

// The levels.
const (
	Good    Level = "ok"
	Warning Level = "warning" // it works, but not as well as it could
	Bad     Level = "error"   // a Job with this image fails
)

// Finding is the result of a single check.
type Finding struct {
	Subject string `json:"subject"` // layout, runtime, module, providers, user or labels
	Level   Level  `json:"level"`
	Message string `json:"message"`
}

// Check runs all checks. If its second argument is true, it also starts the runtime to see that it works, unless the
// image is for another platform.
func (i *Image) Check(ctx context.Context, run bool) (all []Finding) {
	version, findings := i.checkRuntime(ctx, run)
	all = append(all, findings...)
	kind := cmp.Or(version.kind, i.Labels[LabelRuntime])
	module := i.checkModule(kind)
	all = append(all, module...)
	all = append(all, i.checkLinks()...)
	if i.hasModule() && !Failed(module) {
		all = append(all, i.checkProviders(kind)...)
	}
	all = append(all, i.checkProviderLoaders()...)
	all = append(all, i.checkReadable()...)
	all = append(all, i.checkShadowed()...)
	all = append(all, i.checkWork()...)
	all = append(all, i.checkUser())
	return append(all, i.checkLabels(version.kind)...)
}

// Failed reports whether a Job with this image would fail: whether any finding is [Bad].
func Failed(findings []Finding) bool {
	return slices.ContainsFunc(findings, func(f Finding) bool { return f.Level == Bad })
}

func good(subject, format string, args ...any) Finding {
	return Finding{subject, Good, fmt.Sprintf(format, args...)}
}

func warning(subject, format string, args ...any) Finding {
	return Finding{subject, Warning, fmt.Sprintf(format, args...)}
}

func bad(subject, format string, args ...any) Finding {
	return Finding{subject, Bad, fmt.Sprintf(format, args...)}
}

// hasModule reports whether anything is at the module's path, even a broken link.
func (i *Image) hasModule() bool {
	parent, _, _ := i.resolve(path.Dir(naming.ModulePath))
	_, found := i.Files[path.Join(parent, path.Base(naming.ModulePath))]
	return found
}

// checkModule makes the same checks as the runner before its first step.
func (i *Image) checkModule(kind string) []Finding {
	if !i.hasModule() {
		return []Finding{good("module", "there is none at %s, so each Job has to bring its own root", naming.ModulePath)}
	}
	if _, f, ok := i.resolve(naming.ModulePath); !ok || !f.Mode.IsDir() {
		return []Finding{bad("module", "%s is not a folder: copy the module there", naming.ModulePath)}
	}
	dir := filepath.Join(i.dir, naming.ModulePath)
	if found, err := root.HasConfig(dir); err != nil || !found {
		return []Finding{bad("module", "%s has no .tf, .tf.json, .tofu or .tofu.json file at its top level", naming.ModulePath)}
	}
	module, err := scan(dir, kind)
	if err != nil {
		return []Finding{bad("module", "%s cannot be read: %v", naming.ModulePath, err)}
	}
	if len(module.Broken) > 0 {
		return []Finding{bad("module", "%s has files that cannot be parsed: %v", naming.ModulePath, module.Broken)}
	}
	found := []Finding{good("module", "%s", naming.ModulePath)}
	if module.Backend != nil || module.Cloud != nil {
		found = append(found, warning("module", "it declares a backend, which only a root should do: a local run refuses it"))
	}
	return found
}

// checkLinks looks for broken links. If a configuration file is one, every run fails.
func (i *Image) checkLinks() (all []Finding) {
	tree := i.tree(naming.ModulePath)
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		switch {
		case !tree[name].broken || name == naming.ModulePath:
		case root.IsConfig(path.Base(name)):
			all = append(all, bad("module", "%s is a link to something that is not in the image", name))
		default:
			all = append(all, warning("module", "%s is a link to something that is not in the image", name))
		}
	}
	return all
}

// checkReadable checks that every user can read the files, since a Job runs as a user that the
// image does not know.
func (i *Image) checkReadable() []Finding {
	closed := map[string]bool{}
	through := func(name string) {
		_, _, dirs, _ := i.walk(name)
		for _, dir := range dirs {
			if i.Files[dir].Mode.Perm()&0o001 == 0 {
				closed[dir] = true
			}
		}
	}
	through(naming.RuntimePath)
	for _, dir := range []string{naming.ModulePath, naming.ProvidersPath} {
		for name, f := range i.tree(dir) {
			if need := needed(name, f.Mode); !f.broken && f.Mode.Perm()&need != need {
				closed[name] = true
			}
			if !f.broken {
				through(name)
			}
		}
	}
	if len(closed) == 0 {
		return nil
	}
	return []Finding{bad("layout", "%d files or folders are not readable (or executable) for every user, such as %s: a Job runs as user 65532; chmod -R a+rX",
		len(closed), slices.Sorted(maps.Keys(closed))[0])}
}

// needed returns the permissions that a run needs.
func needed(name string, mode fs.FileMode) fs.FileMode {
	program := isProvider(name) && !strings.HasSuffix(name, ".zip")
	if mode.IsDir() || program {
		return 0o005
	}
	return 0o004
}

func below(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// checkShadowed looks for files that a Job's mounts would hide.
func (i *Image) checkShadowed() (found []Finding) {
	for _, dir := range []string{naming.ConfigPath, naming.WorkPath, naming.BinPath} {
		for name := range i.Files {
			if path.Dir(name) == dir {
				found = append(found, warning("layout", "%s is hidden in a Job, which mounts a volume at %s", name, dir))
				break
			}
		}
	}
	return found
}

// jobUser is the ID of the user that a Job runs as.
const jobUser = 65532

// checkWork checks that the work directory is writable. A Job mounts a volume there, but a new
// volume of a container engine has the owner and mode of the directory in the image.
func (i *Image) checkWork() []Finding {
	if _, f, ok := i.resolve(naming.WorkPath); ok && f.Mode.IsDir() && (f.UID == jobUser || f.Mode.Perm()&0o002 != 0) {
		return nil
	}
	return []Finding{warning("layout", "%s is not a folder of user %d: a run outside of a Job cannot write there; COPY --chown=%d:%d an empty folder", naming.WorkPath, jobUser, jobUser, jobUser)}
}

// checkUser checks that the user is a number other than 0, which runAsNonRoot needs. A Job sets its
// own runAsUser, so this is only a warning.
func (i *Image) checkUser() Finding {
	user, _, _ := strings.Cut(i.User, ":")
	id, err := strconv.Atoi(user)
	switch {
	case user == "" || user == "root" || err == nil && id == 0:
		return warning("user", "it runs as root unless a Job says otherwise: USER 65532:65532")
	case err != nil:
		return warning("user", "user %q is a name: runAsNonRoot needs a number, such as USER 65532:65532", user)
	}
	return good("user", "%s", i.User)
}

func (i *Image) checkLabels(kind string) (found []Finding) {
	switch contract, ok := i.Labels[LabelContract]; {
	case !ok:
		found = append(found, warning("labels", "%s is missing: LABEL %s=%q", LabelContract, LabelContract, Contract))
	case contract != Contract:
		found = append(found, bad("labels", "%s=%s: this program only knows contract %s", LabelContract, contract, Contract))
	default:
		found = append(found, good("labels", "%s=%s", LabelContract, contract))
	}
	switch label := i.Labels[LabelRuntime]; {
	case label == "" || kind == "":
	case label != kind:
		found = append(found, bad("labels", "%s=%s, but the runtime is %s", LabelRuntime, label, kind))
	default:
		found = append(found, good("labels", "%s=%s", LabelRuntime, label))
	}
	return found
}
