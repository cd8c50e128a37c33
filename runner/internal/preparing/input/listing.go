package input

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// A root module may list or pack its own folder. This file keeps the runner's files out of what it finds.

// mayList matches every configuration that is worth evaluating. A module may list with an external program.
var mayList = lazyregexp.New(`fileset|archive_file|"external"`)

// lists is [usage.Usage.Lists] for a file in the root module's folder. Call it after [Root.InspectModules].
func (r *Root) lists(name string) (surely, maybe bool) {
	if !r.Mentions(mayList()) {
		return false, false
	}
	return r.facts().Lists(filepath.Join(r.dir.Root, name))
}

// UnlistVariables moves the files of --var and --var-file out of the root module's folder, if a listing may find them
// there. It returns the -var-file arguments that then take their place.
//
// Not every command takes that flag, so the files stay if the runtime needs one of their variables early. If applies is
// true and a listing surely finds them, that is an error.
func (r *Root) UnlistVariables(applies bool) (args []string, _ error) {
	var surely, maybe bool
	for _, file := range r.written {
		sure, possible := r.lists(file.Name)
		surely, maybe = surely || sure, maybe || possible
	}
	if !maybe {
		return nil, nil
	}
	if name := r.firstEarly(r.written, "provider for_each"); name != "" {
		if !surely || !applies {
			return nil, nil
		}
		return nil, failure.Usagef("a fileset or an archive of the root would find the files with your variables, and they must stay there, because the runtime may need %s early: "+
			"set TF_VAR_%[1]s in the runner's environment instead, with --pass-env TF_VAR_%[1]s"+passenv.InWorkspace+", or leave *.tfvars* out of the listing", name)
	}
	for _, file := range r.written {
		path := filepath.Join(r.dir.Variables(), file.Name)
		r.Private = append(r.Private, path)
		if err := errors.Join(os.MkdirAll(r.dir.Variables(), 0o700), os.Rename(filepath.Join(r.dir.Root, file.Name), path)); err != nil {
			return nil, failure.Workdir(err)
		}
		args = append(args, "-var-file="+path)
	}
	r.arguments = r.written
	return args, nil
}

// nativeOverride takes the place of [root.OverrideName] in a folder whose JSON files are listed.
const nativeOverride = "captf_backend_override.tf"

// UnlistOverride rewrites the runner's block for this type of backend in the native syntax, if that hides it from a
// listing such as *.json. No runtime reads such a block from outside the folder.
func (r *Root) UnlistOverride(backend string) error {
	if r.Module.Backend != nil {
		return nil
	}
	asJSON, _ := r.lists(root.OverrideName)
	if asNative, _ := r.lists(nativeOverride); !asJSON || asNative {
		return nil
	}
	block := fmt.Appendf(nil, "terraform {\n  backend %q {}\n}\n", backend)
	return failure.Workdir(errors.Join(os.WriteFile(filepath.Join(r.dir.Root, nativeOverride), block, 0o600), os.Remove(filepath.Join(r.dir.Root, root.OverrideName))))
}

// listsData reports whether a listing would find the backend's settings through a link to the data directory. They
// differ from run to run.
func (r *Root) listsData() bool {
	surely, _ := r.lists(".terraform/terraform.tfstate")
	return surely
}

// onlyModules makes a folder that is like the data directory, but has only what is the same in every run: the
// downloaded modules, without their repositories. Git finds each of those through a file in its place.
func (r *Root) onlyModules() (dir string, err error) {
	dir = filepath.Join(r.dir.Data(), "listed")
	modules, _ := os.ReadDir(filepath.Join(r.dir.Data(), "modules")) // init has made it
	for _, module := range modules {
		inside, aside := filepath.Join(r.dir.Data(), "modules", module.Name(), ".git"), filepath.Join(r.dir.Data(), module.Name()+".git")
		if info, absent := os.Lstat(inside); absent == nil && info.IsDir() {
			err = errors.Join(err, os.RemoveAll(aside), os.Rename(inside, aside), os.WriteFile(inside, []byte("gitdir: ../../"+filepath.Base(aside)), 0o600))
		}
	}
	return dir, errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o700), os.Symlink("../modules", filepath.Join(dir, "modules")))
}
