package operation

import (
	"context"
	"errors"
	"os"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A user's script may plan with one command, and apply the saved plan with another, even in another pod. The recovery
// then belongs to the first command, since anything that it writes later would make the plan stale.

// givenPlanGuard makes the run read a user's saved plan before it is applied, because the journal needs its changes. If
// the caller's own command applies it, [Operation.PreferText] has taken them from the file.
func givenPlanGuard() guard {
	return guard{
		subject: "the journal of a saved plan",
		ops:     []naming.Op{naming.Apply, naming.Destroy},
		asks:    func(r Request) need { return needsReview.when(r.GivenPlan != "" && !r.asGiven) },
	}
}

// Leftovers says what interrupted applies have left.
type Leftovers struct {
	Pending  bool // the journal has something to recover
	Unjudged bool // see [approval.Ledger.Unjudged]
}

// ReadLeftovers reads the journal and the record of interrupted updates. It does not wait for the lock.
func (o *Operation) ReadLeftovers(ctx context.Context) (left Leftovers, err error) {
	if left.Pending, err = o.Recovery.Pending(ctx); err == nil {
		left.Unjudged, err = o.Resumption.Unjudged(ctx)
	}
	return left, err
}

// RecoverForPlan does all that an apply does before it plans, and records that for the apply of the saved plan.
func (o *Operation) RecoverForPlan(ctx context.Context) error {
	if err := o.Recover(ctx); err != nil {
		return err
	}
	o.Recorder.WarnOfDoubted(nil)
	return o.Resumption.EditCutOff(ctx, func(r *approval.Ledger) { r.Judged = r.Judged || r.Unjudged() })
}

// PlanAgain returns the failure of a saved plan that does not account for an interrupted apply.
func PlanAgain() error {
	return failure.New(result.ReasonRecovery, step.Recover,
		errors.New("nothing was changed, because an earlier apply was interrupted, and the saved plan may not know what it has done: "+
			"plan again with -out, under wrap and without -lock=false, and apply that plan"))
}

// AdmitPlan takes the place of [Operation.Recover] if the run applies [Request.GivenPlan].
func (o *Operation) AdmitPlan(ctx context.Context) error {
	if err := o.Resumption.Open(ctx, false, o.Destroys()); err != nil {
		return err
	}
	switch isDue, err := o.Recovery.Review(ctx, o.run); {
	case err != nil:
		return err
	case isDue:
		return PlanAgain()
	}
	return os.Symlink(o.GivenPlan, o.Dir.Plan())
}
