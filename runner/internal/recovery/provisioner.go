package recovery

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

// unprovisioned is an object that Terraform has saved as complete while its provisioners were still running. That
// happens when the end of another resource triggers a save of the state. No later plan shows that the provisioners have
// not ended.
type unprovisioned struct {
	finding
	lock string // the ID of the lock that its run held
}

// provisionersOpen is the reason that is given for an object whose provisioners were not seen to succeed. It names
// Terraform actions too, because the journal has one mark for provisioners and actions.
const provisionersOpen = "a provisioner or an action of it has not succeeded"

func askIfFinished() outcome {
	return askToRun(provisionersOpen+" in that run, and somebody may have finished or replaced the object since: "+
		"to replace it and run that again, run ", "taint")
}

// judge decides whether the object gets a taint, or a person is asked. The argument stored has the object's attributes
// in the state. isUntouched is true if nobody can have written the state since the object's run died.
func (u *unprovisioned) judge(stored object.Attributes, isUntouched, isTainted bool) outcome {
	if !isUntouched && !isTainted {
		return askIfFinished()
	}
	made := provenObject{found: true, tainted: true, undeletable: u.undeletable(provisionersOpen, stored)}
	if made.undeletable != "" {
		return askAboutUndeletable(made)
	}
	return outcome{kind: imported, object: made}
}

// taintUnprovisioned taints the objects whose provisioners were interrupted, and returns the new state.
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
		// Only the run that releases the dead run's lock taints without asking. Once that lock is free, a person may
		// have finished the machine by hand, which does not change the state.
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
