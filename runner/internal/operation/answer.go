package operation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// Answers is implemented by a [Reviews] store through which a person can approve or decline the plan of a waiting run.
type Answers interface {
	// Answer returns the person's answer, or "" if there is none yet. The hash of the plan means yes, and anything else
	// no.
	Answer(context.Context) (string, error)
}

// The first and the longest pause between two polls for the answer. Polling starts fast, because a program may answer
// at once.
const (
	firstLook = 50 * time.Millisecond
	lastLook  = time.Second
)

// awaitAnswer returns an error unless a person approves the published plan in time. The lock is free
// meanwhile: if the state changes, the runtime refuses the saved plan as stale.
func (o *Operation) awaitAnswer(ctx context.Context, p result.Plan, until time.Time) error {
	if p.Review == "" {
		return failure.New(result.ReasonBackend, step.Plan, errors.New("the plan could not be stored, so nobody can approve it: nothing was changed"))
	}
	o.Steps.Report.Save()
	o.Steps.Console.Info("waiting for an approval of the plan", "for at most", o.Approval.Await)
	pauses := timeout.Backoff(firstLook, lastLook)
	for {
		answer, err := o.lookForAnswer(ctx)
		switch {
		case answer == p.Hash:
			return nil
		case answer != "":
			return declined(errors.New("the plan was declined"))
		case time.Now().After(until) && err != nil:
			return declined(fmt.Errorf("the answer could not be read (%w)", err))
		case time.Now().After(until):
			return declined(fmt.Errorf("nobody approved the plan within %s", o.Approval.Await))
		}
		if !timeout.Pause(ctx, o.Steps.Stop, pauses.NextBackOff()) {
			return failure.Interrupted(o.Steps.Stop, step.Plan, "waiting for an approval")
		}
	}
}

func (o *Operation) lookForAnswer(ctx context.Context) (string, error) {
	ctx, cancel := timeout.BeforeStep(ctx, o.Steps.Stop)
	defer cancel()
	return o.Reviews.(Answers).Answer(ctx) // a run that may ask does not start unless Reviews implements Answers
}

func declined(why error) error {
	return &failure.Error{Kind: result.KindBlocked, Reason: result.ReasonDeclined, Step: step.Plan, Err: fmt.Errorf("%w: nothing was changed", why)}
}
