package recovery

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// unprovisioned is an object that Terraform has saved as complete while its provisioners were running, at a checkpoint
// for another resource. No plan shows that they have not ended.
type unprovisioned struct {
	finding
	lock string // of its run
}

// provisionersOpen names actions too, because the journal has one mark for both.
const provisionersOpen = "a provisioner or an action of it has not succeeded"

// judge returns the outcome for the object, which has these arguments in the state. isUntouched is true if nobody can
// have written the state since the object's run has died.
func (u *unprovisioned) judge(stored object.Attributes, isUntouched, isTainted bool) outcome {
	if !isUntouched && !isTainted {
		return question(halfMade, provisionersOpen+" in that run, and somebody may have finished or replaced the object since: "+
			"to replace it and run that again, run "+failure.TaintCommand(u.address))
	}
	made := provenObject{found: true, tainted: true, undeletable: undeletable(address.Type(u.address), provisionersOpen, stored)}
	if made.undeletable != "" {
		return askAboutUndeletable(u.address, made)
	}
	return outcome{kind: imported, object: made}
}

// taintUnprovisioned taints the objects whose provisioners were cut off, and returns the new state.
func (r *Recovery) taintUnprovisioned(ctx context.Context, state tfstate.File) (tfstate.File, error) {
	all := r.worklist.unprovisioned
	wanted := addresses(all, func(*unprovisioned) bool { return true })
	objects, err := object.ReadState(state.Bytes, func(at string) bool { return wanted[at] })
	if err != nil {
		return state, err
	}
	stored := map[string]object.Attributes{}
	for _, o := range objects {
		stored[o.Address] = o.Attributes
	}
	for _, u := range all {
		// A later run asks even if it trusts the journal: a person may have finished a machine without writing the state.
		isUntouched := u.trust == trusted && u.lock == r.Locks.ReleasedStale()
		next := u.judge(stored[u.address], isUntouched, state.Tainted(u.address))
		next.askedOnce = !r.Waits.KeepAsking && !next.object.tainted
		u.become(next)
	}
	tainted := addresses(all, func(u *unprovisioned) bool { return u.outcome.object.tainted && !state.Tainted(u.address) })
	if len(tainted) == 0 {
		return state, nil
	}
	if err := r.edit(ctx, func(doc *tfstate.Document) { doc.Taint(tainted) }); err != nil {
		return state, err
	}
	r.Steps.Console.Warn("a provisioner or an action of these has not succeeded, and runs again when an apply replaces them", "resources", strings.Join(slices.Sorted(maps.Keys(tainted)), ", "))
	return r.Pull(ctx) // a push picks its own serial
}
