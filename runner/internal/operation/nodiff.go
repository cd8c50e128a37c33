package operation

import (
	"context"
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// losesOnlyDiff reports whether err is a failure to read the saved plan, in an apply that needs the plan's content only
// to show a diff.
func (r Request) losesOnlyDiff(err error) bool {
	f, failed := errors.AsType[*failure.Error](err)
	isUnreadable := failed && f.Step == step.Show && f.Kind == result.KindStep
	return isUnreadable && r.Op != naming.Plan && !r.Approval.judgesPlan() && len(r.PlanJSON) == 0
}

// applyWithoutDiff runs the apply again as a single command, without a saved plan. The plan that was saved is of no
// use: without its JSON, the run knows neither the changes to put into the journal, nor the values to mask in the diff.
func (o *Operation) applyWithoutDiff(ctx context.Context, cause error) error {
	o.Steps.Console.Warn("the apply goes on without a diff, because its plan cannot be read", "error", cause)
	o.Approval.KeepDiff = false
	o.Approval.plansFirst = false
	return o.Run(ctx)
}

var refusedOnLoopback = lazyregexp.New(`(127\.0\.0\.1|\[::1\]|localhost):\d+:\s+connect:\s+connection\s+refused`)

// adviseOnTunnel adds a way out to the failure of an apply whose plan was saved only for its diff. A tunnel that a data
// source has opened has ended with the process of that plan.
func (o *Operation) adviseOnTunnel(out step.Outcome) {
	isSplitForDiff := o.Approval.KeepDiff && !o.Approval.judgesPlan() && !o.Approval.plansFirst
	if f := out.Failure; f != nil && isSplitForDiff && refusedOnLoopback().MatchString(out.Output.Tail()) {
		advice := "if a data source opens a tunnel, that has ended with the plan: apply in one step, with " + o.Steps.Hints.NoDiff
		f.Err, f.Tail = fmt.Errorf("%w; %s", f.Err, advice), advice+"\n"+f.Tail
	}
}
