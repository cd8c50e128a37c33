package recovery

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// Imported follows an import by a person: the journal forgets what the state has now.
func (r *Recovery) Imported(ctx context.Context, address string, run step.RunFunc) error {
	j, err := r.readAtRest(ctx, run)
	if err != nil || len(j.Runs) == 0 {
		return err
	}
	for _, earlier := range j.Runs { // if nothing is pending, only runs that have been settled have entries
		r.dead[earlier.ID] = r.dead[earlier.ID] || len(earlier.Entries) > 0
	}
	state, err := r.Pull(ctx)
	if err != nil {
		return err
	}
	findings := func(j journal.Journal) []finding { return answered(triage(j, state), address) }
	r.Steps.Report.NoRecovery()
	r.reportResult(findings(j), false)
	return r.settle(ctx, findings, false)
}

// answered leaves out the create that was last in flight at the address, since the person has found its
// object. An earlier one may have made another.
func answered(found []finding, address string) []finding {
	for i, f := range slices.Backward(found) {
		if f.address == address && f.fate() == result.FateUnknown && f.entry.ID == "" {
			return slices.Delete(found, i, i+1)
		}
	}
	return found
}
