package replay

import (
	"cmp"
	"path"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// pathOf returns the absolute path in the container that the flag f names, or byDefault if the flag is not set. It
// returns "" if the value is empty or a git source.
func (r *Replay) pathOf(f runflag.Flag, byDefault string) string {
	value := cmp.Or(r.value(f), byDefault)
	if value == "" || gitsource.Is(value) {
		return ""
	}
	if path.IsAbs(value) {
		return path.Clean(value)
	}
	return path.Join(cmp.Or(r.runner.WorkingDir, naming.WorkPath), value)
}

// rootPath returns the path of the root module in the container. It returns "" if the root module comes from git.
func (r *Replay) rootPath() string {
	return r.pathOf(runflag.Source, r.pathOf(runflag.Config, naming.ConfigPath))
}

func (r *Replay) workPath() string { return r.pathOf(runflag.Workdir, naming.WorkPath) }

// isCacheOrRescue reports whether a mount path is the directory of --provider-cache or of --rescue-dir. A plan needs
// neither volume.
func (r *Replay) isCacheOrRescue(at string) bool {
	return at == r.pathOf(runflag.ProviderCache, "") || at == r.pathOf(runflag.RescueDir, "")
}

func within(file, folder string) bool { return strings.HasPrefix(file+"/", folder+"/") }

// given maps a path in the container to its path on this machine, if it lies in a folder that the user has mounted with
// -v. Otherwise it returns "".
func (r *Replay) given(file string) string {
	for at := file; len(at) > 1; at = path.Dir(at) {
		if folder, found := r.options.Folders[at]; found {
			return filepath.Join(folder, strings.TrimPrefix(file, at))
		}
	}
	return ""
}

// Root returns the folder in which a person edits the root, once the script in dir has run.
func (r *Replay) Root(dir string) string {
	tree, root := filepath.Join(dir, workDir, runflag.TopFolder), r.value(runflag.Source)
	if git, err := gitsource.Parse(root); err == nil {
		return filepath.Join(tree, git.Dir)
	}
	if _, sub, packed := runflag.CutArchive(root); packed {
		return filepath.Join(tree, sub)
	}
	return cmp.Or(r.given(r.rootPath()), filepath.Join(tree, r.pathOf(runflag.Source, "")))
}

// Module returns the folder in which a person edits the image's module, once the script in dir has run. It returns ""
// unless the Job's root module is a generated one that calls a module in the image.
func (r *Replay) Module(dir string) string {
	if r.module == "" {
		return ""
	}
	return cmp.Or(r.given(r.module), filepath.Join(dir, workDir, runflag.CalledPrefix+r.call, r.module))
}
