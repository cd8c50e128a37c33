package operation

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/internal/plan"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// checkProvenance blocks a plan that would destroy resources although the launcher doubts its inputs, or that would
// change the resources of another stack.
func (o *Operation) checkProvenance(shown *tfjson.Plan) *failure.Error {
	if refusal := o.checkExisting(shown); refusal != nil || o.Approval.Doubt == (provenance.Doubt{}) {
		return refusal
	}
	losses, keeps := lossesOf(shown)
	f, names := blockedLosses(losses)
	why := o.Approval.Doubt.Stop(provenance.Plan{Loses: len(names) > 0, Keeps: keeps})
	if why == "" {
		return nil
	}
	f.Err = fmt.Errorf("nothing was changed, because the plan destroys resources, and may have the wrong inputs: %s; at stake: %s", why, firstOf(names))
	return f
}

// lossesOf returns the changes that a plan's inputs cause, and whether the plan spares an object of the state. An object
// that is tainted, deposed or named by -replace goes with any inputs, as in the retry of a killed apply.
func lossesOf(shown *tfjson.Plan) (losses plan.Summary, keeps bool) {
	sound := map[string]bool{}
	if shown.PriorState != nil && shown.PriorState.Values != nil {
		addSound(sound, shown.PriorState.Values.RootModule)
	}
	var caused []*tfjson.ResourceChange
	for _, rc := range shown.ResourceChanges {
		if rc == nil || rc.Change == nil || rc.DeposedKey != "" || !sound[rc.Address] {
			continue
		}
		isNew := rc.Change.Importing != nil // the prior state already has what the plan imports
		if effect.Of(rc.Change.Actions...).Deletes || isNew {
			delete(sound, rc.Address)
		}
		if rc.ActionReason != tfjson.ActionReasonReplaceByRequest {
			caused = append(caused, rc)
		}
	}
	return plan.Summarise(&tfjson.Plan{ResourceChanges: caused}), len(sound) > 0
}

// addSound adds the addresses of a module's managed objects that are neither tainted nor deposed.
func addSound(addresses map[string]bool, module *tfjson.StateModule) {
	if module == nil {
		return
	}
	for _, r := range module.Resources {
		if r.Mode == tfjson.ManagedResourceMode && !r.Tainted && r.DeposedKey == "" {
			addresses[r.Address] = true
		}
	}
	for _, child := range module.ChildModules {
		addSound(addresses, child)
	}
}

// planForProvenance judges a plan of its own for an apply or a destroy in one step. That plan is not applied, because such a
// run may need a tunnel that ends with the process of its plan.
func (o *Operation) planForProvenance(ctx context.Context) error {
	isDoubted := o.Approval.Doubt != (provenance.Doubt{}) && o.Op == naming.Apply
	if !isDoubted && !o.guardsExisting() || o.Approval.needsPlan() {
		return nil
	}
	out, err := o.run(ctx, step.Command{Name: step.Plan, Locks: true, Args: func(a runtime.Args) []string { return o.mode(a).Plan(o.Dir.Plan(), true) }})
	if err != nil || out.Exit.Code == 0 {
		return err
	}
	file := planjson.Beside(o.Dir.Plan())
	defer os.Remove(file) // it has every input, including secrets
	shown, err := o.Runtime.Show(ctx, o.Dir.Plan(), file)
	if err != nil {
		return err
	}
	if refusal := o.checkProvenance(shown); refusal != nil {
		return refusal
	}
	return nil
}

// noteModules reports the modules that init has downloaded, and compares them with those that the launcher expects.
func (o *Operation) noteModules() error {
	if o.Handover == nil && o.Approval.Doubt.Modules == "" { // only captf launch repeats an apply by its modules
		return nil
	}
	modules, err := downloadedModules(o.Dir.Root, o.Dir.Data())
	if err != nil {
		return failure.Workdir(err)
	}
	o.Steps.Report.Modules(modules.Encode())
	o.Approval.Doubt = o.Approval.Doubt.With(modules)
	return nil
}

// maxModules is how many digests a result has room for. More modules share one.
const maxModules = 30

func downloadedModules(dir, dataDir string) (provenance.Modules, error) {
	installed, err := root.Installed(dir, dataDir)
	if err != nil {
		return nil, err
	}
	modules := provenance.Modules{}
	for call, folder := range installed {
		info, err := os.Lstat(folder)
		// a link leads to a module of the image
		if err != nil || !info.IsDir() || !subpath.Contains(filepath.Join(dataDir, "modules"), folder) {
			continue
		}
		name := "module." + strings.ReplaceAll(call, ".", ".module.")
		if modules[name], err = digestOf(name, os.DirFS(folder)); err != nil {
			return nil, err
		}
	}
	if len(modules) > maxModules {
		return provenance.Modules{"a called module": fmt.Sprintf("%.4x", sha256.Sum256([]byte(modules.Encode())))}, nil
	}
	return modules, nil
}

func digestOf(name string, module fs.FS) (string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, name)
	err := fs.WalkDir(module, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == ".git" && entry.IsDir(): // two clones of one commit differ there
			return fs.SkipDir
		case !entry.Type().IsRegular():
			return nil
		}
		file, err := module.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		size, err := io.Copy(sum, file)
		fmt.Fprintf(sum, "%q %d\n", path, size)
		return err
	})
	return fmt.Sprintf("%.4x", sum.Sum(nil)), err
}
