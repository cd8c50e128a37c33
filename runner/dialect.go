package runner

import (
	"context"
	"fmt"
	"strings"

	"github.com/captf/captf-runner/runner/root"
)

// ignoresTofuFiles reports whether the module in dir has files that this runtime does not read. It
// returns an error if the module is empty without them. The runtime is asked what it is only if
// there are such files.
func (r *run) ignoresTofuFiles(ctx context.Context, what, dir string) (bool, error) {
	only, err := root.FindTofuOnly(dir)
	if err != nil && !isAbsent(err) { // init still lists a module that the root no longer calls
		return false, fmt.Errorf("%s: %w: %s", what, err, orMoreFiles(err, "make it readable"))
	}
	if len(only.Files) == 0 || r.opts.DryRun {
		return false, nil
	}
	rt := r.rt
	if rt == nil { // its environment depends on the root, which is about to be read
		if rt, err = r.newRuntime(r.environ()); err != nil {
			return false, err
		}
	}
	switch tofu, err := rt.IsTofu(ctx); {
	case err != nil:
		return false, fmt.Errorf("`%s version`: %w", rt.Command[0], err)
	case tofu:
		return false, nil
	case only.Everything:
		return true, fmt.Errorf("%s is declared in %s, which Terraform does not read, so it would destroy every resource of it: "+
			"run it with OpenTofu, or use .tf files", what, strings.Join(only.Files, ", "))
	}
	r.log.Warn("Terraform does not read these files of "+what, "files", only.Files)
	return true, nil
}

// scanRoot reads what the root declares in the files that this runtime reads.
func (r *run) scanRoot(ctx context.Context) error {
	ignores, err := r.ignoresTofuFiles(ctx, "the root", r.work.root)
	if err != nil {
		return err
	}
	tofu, err := root.Scan(r.work.root)
	r.inputs.module = tofu
	if err == nil && ignores {
		r.inputs.module, err = root.ScanTerraform(r.work.root)
	}
	if err != nil {
		return fmt.Errorf("config: %w: %s", err, orMoreFiles(err, "try again"))
	}
	if backendType(tofu) != backendType(r.inputs.module) {
		return usagef("root: the backend is declared in a .tofu file, which Terraform ignores: declare it in a .tf file")
	}
	return nil
}
