package resume

import (
	"context"
	"maps"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/plan"
)

// Unconfirmed returns the approved creates and updates that may have begun, and were not seen to succeed. It maps
// their addresses to [plan.Create] or [plan.Update]. The run must resume an apply.
func (t *Tracker) Unconfirmed(ctx context.Context) (map[string]string, error) {
	err := t.loadPlan(ctx)
	if err != nil || t.stored == nil {
		return nil, err
	}
	progress := t.record.Last.Progress
	actions := map[string]string{}
	for at, approved := range t.stored.Approved.Changes {
		steps := progress.Resources[at]
		updateMayHaveBegun := steps.Update != approval.Waiting || !progress.Exact
		createWasCutOff := steps.Create == approval.Stopped || (steps.Recovered && steps.Create != approval.Ended)
		switch {
		case approved.Actions.Update() && updateMayHaveBegun && steps.Update != approval.Ended:
			actions[at] = plan.Update
		case createWasCutOff:
			actions[at] = plan.Create
		}
	}
	return actions, nil
}

// FailCreate records that a create which was cut off has failed since. No approval covers the replacement of its object.
func (t *Tracker) FailCreate(ctx context.Context, at string) error {
	return t.changeUnfinished(ctx, func(a *approval.Apply) {
		all := resources{}
		maps.Copy(all, a.Progress.Resources)
		steps := all[at]
		steps.Create = approval.Failed
		all[at] = steps
		a.Progress.Resources = all
	})
}

// HasCreated reports whether the unfinished apply has made the object that the state has at an address.
func (t *Tracker) HasCreated(at string) bool {
	if !t.record.Last.Unfinished() {
		return false
	}
	steps := t.record.Last.Progress.Resources[at]
	return !steps.Named && (steps.Create == approval.Ended || steps.Create == approval.Stopped || steps.Recovered)
}
