package operation

import (
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/witness"
	"github.com/captf/captf-runner/runner/naming"
)

// maxRounds bounds the rounds of a run. Each of the reasons for another round occurs at most once.
const maxRounds = 4

// planAndChange runs an apply, a destroy or a plan. That takes one round, unless the first shows a reason to plan again.
func (o *Operation) planAndChange(ctx context.Context) (err error) {
	o.givenReplace = o.Steps.Args.Replace
	for range maxRounds {
		var out step.Outcome
		out, err = o.round(ctx)
		switch misreported := o.findMisreported(out); {
		case errors.Is(err, errHalted):
			o.place.expectVerdict()
		case misreported != nil:
			o.expectSecondPlan(misreported)
		case o.offersNoPlan(err):
			if err := o.dropApproval(ctx); err != nil {
				return err
			}
		default:
			return o.orStale(err)
		}
		o.Steps.Args.Replace = o.givenReplace
	}
	return err
}

// round picks a shape, makes the plan that it has, and changes the resources. The outcome is that of the change, and zero
// if the round has not come to it.
func (o *Operation) round(ctx context.Context) (_ step.Outcome, err error) {
	o.started = time.Now()
	o.Recorder.Places.Restart(nil) // a recovery or an earlier round may have seen other places
	o.Steps.Args.Replace, err = o.Resumption.ToReplace(ctx, o.Approval.ExpectPlan, o.PlanKey, o.Recovery.Pull)
	if err != nil {
		return step.Outcome{}, err
	}
	o.shape = o.chooseShape(ctx)
	if o.shape.form != oneStep {
		err = o.planFirst(ctx)
	}
	if err != nil || o.Op == naming.Plan {
		return step.Outcome{}, err
	}
	return o.change(ctx)
}

// planFirst makes the plan of a round, and returns an error unless the run may go on after the verdicts on it.
func (o *Operation) planFirst(ctx context.Context) error {
	c := o.planCommand(o.shape, o.Dir.Plan())
	if o.shape.isReviewed {
		c.Relay = o.Relay
	}
	p, err := o.makePlan(ctx, c, o.Dir.Plan())
	defer p.close()
	if err != nil {
		if !o.Destroys() {
			o.Steps.ExplainProtected(ctx, p.Outcome, p.file)
		}
		return err
	}
	if o.Op == naming.Destroy && o.shape.form == savedPlan && o.GivenPlan == "" { // its apply refreshes nothing
		p.compareStates(p.file)
		o.countMissing(p.reading)
	}
	all, err := o.judge(ctx, p)
	switch {
	case err != nil:
		return err
	case !o.shape.isReviewed:
		return all.unapproved()
	}
	o.approved, err = o.review(ctx, p, all)
	if o.losesOnlyDiff(err) {
		// The saved plan is of no use: without its JSON, the run knows neither the changes to put into the journal, nor
		// the values to mask in the diff.
		o.Steps.Console.Warn("the apply goes on without a diff, because its plan cannot be read", "error", err)
		o.shape = shape{form: oneStep}
		return all.unapproved()
	}
	return err
}

// change runs the command that changes the resources.
func (o *Operation) change(ctx context.Context) (step.Outcome, error) {
	c := o.changeCommand(o.shape, o.Dir.Plan())
	c.Planned, c.Relay = o.approved.Resources, o.Relay
	if o.asGiven {
		c.Planned, c.Witness = o.givenChanges, &witness.Reader{Untested: o.untested}
	}
	if o.Custodian != nil {
		if err := o.Custodian.Take(ctx); err != nil {
			return step.Outcome{}, err
		}
	}
	switch {
	case o.Op == naming.Apply:
		return o.apply(ctx, c)
	case o.asGiven: // the text does not say which objects were not found
		return o.run(ctx, c)
	}
	return o.destroy(ctx, c)
}
