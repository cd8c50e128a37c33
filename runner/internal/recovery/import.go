package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/address"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/runtime"
)

// ImportsFile is in the root while the imports are planned.
const ImportsFile = "captf_recovery_imports.tf.json"

// importAll adds the wanted objects to the state, as far as the runtime can import them, and returns
// what it said about the others. A runtime ignores an import to an address in use, so the objects that
// they replace give way first, and come back if that was in vain.
func (r *Recovery) importAll(ctx context.Context, state tfstate.File, wanted []finding, run RunFunc) (refusal string, err error) {
	defer debug.FreeOSMemory() // the runtime needs the memory more
	var aside tfstate.Aside
	if occupied := addresses(wanted, func(f finding) bool { return f.occupied }); len(occupied) > 0 {
		err = r.edit(ctx, func(doc *tfstate.Document) {
			doc.Remove(addresses(wanted, func(f finding) bool { return f.DeletesFirst }))
			aside = doc.SetAside(occupied)
		})
		if err == nil {
			state, err = r.pull(ctx) // a push picks its own serial
		}
	}
	if err == nil {
		refusal, err = r.importPlanned(ctx, state, wanted, run)
	}
	maps.DeleteFunc(aside, func(address string, _ tfstate.Keys) bool { return r.imported[address] })
	if err == nil && len(aside) > 0 {
		err = r.edit(ctx, func(doc *tfstate.Document) { doc.PutBack(aside) })
	}
	return refusal, err
}

// importPlanned plans the imports, and pushes the state that the saved plan holds. The plan is never
// applied, since that would change infrastructure too.
func (r *Recovery) importPlanned(ctx context.Context, state tfstate.File, wanted []finding, run RunFunc) (refusal string, err error) {
	defer os.Remove(r.Dir.Plan())
	out, err := r.planImports(ctx, wanted, run)
	if refusal, err = refusalOf(out, err); err != nil {
		return "", err
	}
	inPlan, _, err := runtime.PlannedStates(r.Dir.Plan()) // a plan that has failed is saved too
	switch {
	case errors.Is(err, runtime.ErrOpaquePlan) && !slices.ContainsFunc(out.Output.Planned, runtime.Change.Moves):
		return r.importEach(ctx, wanted, run)
	case err != nil:
		return cmp.Or(refusal, err.Error()), nil
	}
	next, imported, err := withImports(state, inPlan, wanted)
	if err != nil {
		return err.Error(), nil
	}
	if len(imported) > 0 {
		err = r.push(ctx, next)
	}
	r.imported = imported
	return refusal, err
}

// refusalOf tells an error about the root or an object from one that ends the run as it is.
func refusalOf(out step.Outcome, err error) (string, error) {
	if out.Class == runtime.FailureConfig || out.Class == runtime.FailureProvider {
		return out.Output.Tail(), nil
	}
	return "", err
}

func (r *Recovery) planImports(ctx context.Context, wanted []finding, run RunFunc) (step.Outcome, error) {
	var blocks []map[string]string
	literal := strings.NewReplacer("${", "$${", "%{", "%%{")
	for _, f := range wanted {
		blocks = append(blocks, map[string]string{"to": f.Address, "id": literal.Replace(cmp.Or(f.ImportID, f.ID))})
	}
	text, _ := json.Marshal(map[string][]map[string]string{"import": blocks}) // cannot fail for strings
	path := filepath.Join(r.Dir.Root, ImportsFile)
	defer os.Remove(path)
	if err := errors.Join(os.RemoveAll(r.Dir.Plan()), os.WriteFile(path, text, 0o600)); err != nil { // a killed run leaves its plan
		return step.Outcome{}, failure.Workdir(err)
	}
	return run(ctx, step.Command{Name: step.ImportPlan, Locks: true, Quiet: true, Args: func(a runtime.Args) []string {
		a.Targets, a.Replace = nil, nil
		return a.Plan(r.Dir.Plan(), false)
	}})
}

// withImports returns the stored state with the wanted objects that a plan has imported. It takes the
// state in the plan, and removes what the root's own import blocks have added, and any object with
// another ID than the one that was created: many types import by something else.
//
// The root's moved blocks have taken effect there. They have to: an object at the new address would
// block the move, and the next apply would delete what was to be moved.
func withImports(stored tfstate.File, inPlan []byte, wanted []finding) (next tfstate.File, imported map[string]bool, err error) {
	doc, err := tfstate.Edit(inPlan)
	if err != nil {
		return next, nil, fmt.Errorf("the state in the saved plan: %w", err)
	}
	planned, _ := tfstate.Parse(inPlan)
	imported, unwanted := map[string]bool{}, added(stored, planned)
	for _, f := range wanted {
		if unwanted[f.Address] && f.yieldedIn(planned) {
			imported[f.Address], unwanted[f.Address] = true, false
		}
	}
	doc.Remove(unwanted)
	doc.Taint(unprovisioned(wanted, imported))
	if next = doc.After(stored); next.Objects() != stored.Objects()+len(imported) {
		return next, nil, errors.New("the plan changes the state in other ways too: run again with the root of the killed run")
	}
	return next, imported, nil
}

// unprovisioned returns the addresses of the imported objects whose provisioners had not ended.
func unprovisioned(wanted []finding, imported map[string]bool) map[string]bool {
	return addresses(wanted, func(f finding) bool { return f.Provisioning && imported[f.Address] })
}

// added returns the addresses of the objects in a later state that have not just moved there.
func added(earlier, later tfstate.File) map[string]bool {
	onlyIn := func(one, other tfstate.File) map[string]string {
		objects := map[string]string{}
		for at := range one.Instances {
			id, here := one.Current(at)
			if _, there := other.Current(at); here && !there {
				kind, _, _ := strings.Cut(address.InModule(at), ".")
				objects[at] = kind + " " + id
			}
		}
		return objects
	}
	moved, isNew := slices.Collect(maps.Values(onlyIn(earlier, later))), map[string]bool{}
	for at, object := range onlyIn(later, earlier) {
		isNew[at] = !slices.Contains(moved, object)
	}
	return isNew
}

// importEach is for a runtime that encrypts its plans. It starts every provider again for each object,
// and stops at the first refusal.
func (r *Recovery) importEach(ctx context.Context, wanted []finding, run RunFunc) (refusal string, err error) {
	for _, f := range wanted {
		args := func(a runtime.Args) []string { return a.Import(f.Address, cmp.Or(f.ImportID, f.ID)) }
		if refusal, err = refusalOf(run(ctx, step.Command{Name: step.Import, Args: args, Locks: true, Quiet: true})); err != nil {
			return "", err
		}
		if refusal != "" {
			break
		}
	}
	state, err := r.pull(ctx)
	r.imported = addresses(wanted, func(f finding) bool { return f.yieldedIn(state) })
	wrong := addresses(wanted, func(f finding) bool { return !f.yieldedIn(state) && state.Has(f.Address, "") })
	if tainted := unprovisioned(wanted, r.imported); len(wrong)+len(tainted) > 0 {
		err = r.edit(ctx, func(doc *tfstate.Document) { doc.Remove(wrong); doc.Taint(tainted) })
	}
	return refusal, err
}

// yieldedIn reports whether an import has put the right object into the state.
func (f finding) yieldedIn(state tfstate.File) bool {
	id, there := state.Current(f.Address)
	return there && (id == f.ID || f.ImportID != "")
}
