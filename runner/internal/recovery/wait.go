package recovery

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
)

// The pauses between two looks at an object that is still being created. Each look is a plan.
const (
	firstPoll   = 3 * time.Second
	longestPoll = 30 * time.Second
)

// awaitReady repeats a plan until the cloud is no longer creating an object at one of these addresses, and
// returns the last plan. Before that an object lacks values such as its address, and its dependents would get null.
func (r *Recovery) awaitReady(ctx context.Context, addresses map[string]bool, p importPlan, again func() (importPlan, error)) (importPlan, error) {
	pauses := timeout.Backoff(firstPoll, longestPoll)
	forgetPolls := r.Steps.Report.MarkSteps()
	for {
		creating := p.creating(addresses)
		if len(creating) == 0 {
			return p, nil
		}
		const text = "waiting for objects that are not ready yet"
		r.Steps.Console.Info(text, "resources", strings.Join(creating, ", "), "if one is stuck", "correct it, or delete it if it is new")
		r.Steps.Console.Notify("Progress", text+": "+some(creating))
		if !timeout.Pause(ctx, r.Steps.Stop, pauses.NextBackOff()) {
			return p, failure.Interrupted(r.Steps.Stop, step.Recover, "no resource was changed, and the next run goes on waiting for "+some(creating))
		}
		forgetPolls()
		var err error
		p, err = again()
		if err != nil {
			return p, err
		}
	}
}

// creating names those of the objects that are still being created, each with its status.
func (p importPlan) creating(addresses map[string]bool) (names []string) {
	for _, at := range slices.Sorted(maps.Keys(addresses)) {
		status := p.statuses[at]
		if status.Phase == provider.Creating {
			names = append(names, at+" ("+status.Text+")")
		}
	}
	return names
}

// unreadable returns the IDs of the cut-off creates whose objects a plan has failed to read, by address. The provider's
// read of an MSK cluster fails until the cluster is ready, but its log has the status.
func (w *worklist) unreadable(offers []*attempt, p importPlan) map[string]string {
	ids := map[string]string{}
	for _, a := range offers {
		isOurs := a.receipt != nil || !a.inFlight()
		if a.cutOff() && isOurs && !p.changes[a.Address].Imports {
			ids[a.Address], _, _ = strings.Cut(a.offer.ImportID, "@") // without its region
		}
	}
	for _, s := range w.stopped {
		if w.undecidedStops()[s.Address] && p.hides(s) {
			ids[s.Address] = s.storedID
		}
	}
	return ids
}

// awaitUnreadable waits for those of these objects that are still being created.
func (r *Recovery) awaitUnreadable(ctx context.Context, offers []*attempt, p importPlan, again func() (importPlan, error)) (importPlan, error) {
	unreadable := map[string]bool{}
	for at := range r.worklist.unreadable(offers, p) {
		unreadable[at] = true
	}
	return r.awaitReady(ctx, unreadable, p, again)
}

// awaitImports waits for the offers that have passed the check. An offer whose object the last plan lacks
// is taken back: a cloud may delete the object of a create that fails.
func (r *Recovery) awaitImports(ctx context.Context, passed []*attempt, first importPlan, run step.RunFunc) (importPlan, error) {
	again := func() (importPlan, error) { return r.planImports(ctx, passed, run) }
	began := map[string]time.Time{}
	for _, a := range passed {
		if a.cutOff() && !first.changes[a.Address].Alters("spec") { // the new values may be the fix for a stuck workload
			began[a.Address] = cmp.Or(a.Began, time.Now())
		}
	}
	last, err := r.awaitCreates(ctx, began, first, again)
	if err == nil {
		last, err = r.awaitReady(ctx, addresses(passed, (*attempt).cutOff), last, again)
	}
	for _, a := range passed {
		now := last.changes[a.Address]
		isAnother := now.Before.ID() != "" && !object.Same(a.kind(), first.changes[a.Address].Before, now.Before)
		switch {
		case err != nil || !now.Imports || (a.cutOff() && isAnother):
			a.stage = offered // the next round judges it again
			delete(r.workloads, a.Address)
		case a.cutOff() && r.Op != naming.Destroy && a.endangersPredecessor(now, last.statuses[a.Address]):
			a.stage = doubtful
			a.why = unconfirmedSuccessor + " and accept it, or delete it and reject it"
			a.answer.Candidates = []search.Candidate{a.offer}
		}
		a.neverEnded = a.neverEnded || first.statuses[a.Address].NeverReady()
	}
	return last, err
}
