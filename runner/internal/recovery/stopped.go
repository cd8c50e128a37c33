package recovery

import (
	"context"
	"os"
	"slices"

	"github.com/captf/captf-runner/runner/internal/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// stoppedCreate is a create that a stop has cancelled while its provider waited. The runtime has saved the
// object as tainted, although the cloud goes on to finish it. After a kill the object would have been kept.
type stoppedCreate struct {
	finding
	receipts []*receipt // of its run
}

// isProven reports whether the stopped run has provably made the object that a plan has refreshed.
func (s *stoppedCreate) isProven(p importPlan) bool {
	change := p.changes[s.Address]
	if provider.SucceedsAtStop(change.Type) { // the provider itself has said so
		return len(change.Before) > 0
	}
	return slices.ContainsFunc(s.receipts, func(r *receipt) bool { return r.names(change.Type, change.Before) })
}

// hides reports whether a plan has failed before it got to an object.
func (p importPlan) hides(s *stoppedCreate) bool {
	_, shown := p.changes[s.Address]
	return !shown && len(p.errors) > 0
}

// conclude decides from a plan whether the taint goes.
func (s *stoppedCreate) conclude(p importPlan) {
	change := p.changes[s.Address]
	switch {
	case p.hides(s):
		s.obstacle = "a stop has left it tainted, and the plan that would show whether it is complete has failed: " +
			"correct that and run again, or keep the object with exec untaint; after --import or --dismiss an apply replaces it"
	case !s.isProven(p) || len(change.After)+len(change.Unknown) == 0:
		s.fate = "" // it is an ordinary tainted object, or the root no longer wants it
	default:
		s.fate = result.FateFound
		s.tainted = change.Provisioned || s.needsNewCreate(change, p.statuses[s.Address])
		s.unfinished = !s.tainted
	}
}

// keepStopped waits for the objects of the stopped creates, removes the taint from those that are complete, and
// returns the new state.
func (r *Recovery) keepStopped(ctx context.Context, state tfstate.File, run step.RunFunc) (tfstate.File, error) {
	defer os.Remove(r.Dir.Plan())
	stopped := r.worklist.stopped
	look := func() (importPlan, error) {
		p, err := r.planImports(ctx, nil, run)
		if err == nil && slices.ContainsFunc(stopped, p.hides) { // one failed read must not end a long wait
			return r.planImports(ctx, nil, run)
		}
		return p, err
	}
	p, err := look()
	if err != nil {
		return state, err
	}
	proven := addresses(stopped, func(s *stoppedCreate) bool { return s.isProven(p) })
	p, err = r.awaitReady(ctx, proven, p, look)
	if err != nil {
		return state, err
	}
	for _, s := range stopped {
		s.conclude(p)
	}
	found := addresses(stopped, func(s *stoppedCreate) bool { return s.fate == result.FateFound })
	if len(found) == 0 {
		return state, nil
	}
	doc, err := tfstate.Edit(state.Bytes)
	if err != nil {
		return state, err
	}
	// The provider has saved little more than the IDs. If the plan is encrypted, the next refresh adds the rest.
	_, inPlan, _ := runtime.PlannedStates(r.Dir.Plan())
	if refreshed, err := tfstate.Edit(inPlan); err == nil {
		doc.Refresh(found, refreshed)
	}
	doc.Taint(addresses(stopped, func(s *stoppedCreate) bool { return s.tainted })) // for [provider.SucceedsAtStop]
	doc.Untaint(addresses(stopped, func(s *stoppedCreate) bool { return found[s.Address] && !s.tainted }))
	if err := r.push(ctx, doc.After(state)); err != nil {
		return state, err
	}
	return r.Pull(ctx) // a push picks its own serial
}

// undecidedStops returns the addresses of the stopped creates that no plan has decided on.
func (w *worklist) undecidedStops() map[string]bool {
	return addresses(w.stopped, func(s *stoppedCreate) bool { return s.fate == result.FatePending && s.obstacle == "" })
}
