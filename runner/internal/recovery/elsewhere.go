package recovery

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/internal/placement"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
)

// A retry may have a login for another account or cluster than the dead run. It would find no object for a create, or a
// stranger's, and then drop the create from the journal. So the recovery asks before it acts on what a provider says.

// PlaceGuard stops a recovery that works in the wrong place.
type PlaceGuard interface {
	// SeeJournal is called once the journal's runs are known to be dead.
	SeeJournal(context.Context, journal.Journal)
	// CheckCreates returns an error if this run may not be where these creates were made.
	CheckCreates(context.Context, []placement.Create) error
}

// checkImports asks the guard about the imports that are about to enter the state. An object that a person has named
// needs no other proof.
func (r *Recovery) checkImports(ctx context.Context, passed []*attempt, p importPlan) error {
	var creates []placement.Create
	for _, a := range passed {
		c := r.createOf(a.finding, r.worklist.receipts, p.changes[a.address].Before)
		c.IsProven = c.IsProven || a.entry.ImportID != "" && !a.entry.ByName
		creates = append(creates, c)
	}
	return r.checkCreates(ctx, creates)
}

// checkStopped asks the guard about the stopped creates, whose objects the plan p has refreshed.
func (r *Recovery) checkStopped(ctx context.Context, p importPlan) error {
	var creates []placement.Create
	for _, s := range r.worklist.stopped {
		creates = append(creates, r.createOf(s.finding, s.receipts, p.changes[s.address].Before))
	}
	return r.checkCreates(ctx, creates)
}

// checkUnfound asks the guard about the creates for which nothing was imported.
func (r *Recovery) checkUnfound(ctx context.Context) error {
	var creates []placement.Create
	for _, a := range r.worklist.attempts {
		if !a.inState() {
			creates = append(creates, r.createOf(a.finding, nil, nil))
		}
	}
	return r.checkCreates(ctx, creates)
}

// createOf describes a create for the guard. The argument found is the object that a plan has shown for it, or nil.
func (r *Recovery) createOf(f finding, receipts []*receipt, found object.Attributes) placement.Create {
	return placement.Create{
		Address: f.address, Places: r.worklist.places[f.run], Settings: r.worklist.graph.ProviderDependencies(f.address),
		IsProven: slices.ContainsFunc(receipts, func(of *receipt) bool { return of.names(address.Type(f.address), found) && of.Singles(found) }),
	}
}

func (r *Recovery) checkCreates(ctx context.Context, creates []placement.Create) error {
	if r.Guard == nil || len(creates) == 0 {
		return nil
	}
	return r.Guard.CheckCreates(ctx, creates)
}
