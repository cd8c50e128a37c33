package operation

import (
	"errors"
	"fmt"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const diffSubject = "the diff"

// diffGuard makes the run save its plan, so that a person can read it.
func diffGuard() guard {
	return guard{
		subject: diffSubject,
		ops:     []naming.Op{naming.Apply, naming.Destroy},
		asks:    func(r Request) need { return needsReview.when(r.keepsDiff()) },
	}
}

// keepsDiff is false if the caller's own command runs, which prints its diff by itself.
func (r Request) keepsDiff() bool { return r.Approval.KeepDiff && !r.asGiven }

// losesOnlyDiff reports whether the error of a review is a failure to read the saved plan, in a run that can do without
// its content. A guard that needs the content has read it before the review.
func (r Request) losesOnlyDiff(err error) bool {
	f, failed := errors.AsType[*failure.Error](err)
	isUnreadable := failed && f.Step == step.Show && f.Kind == result.KindStep
	return isUnreadable && r.Op != naming.Plan && !r.Approval.isRequired() && len(r.PlanJSON) == 0
}

var refusedOnLoopback = lazyregexp.New(`(127\.0\.0\.1|\[::1\]|localhost):\d+:\s+connect:\s+connection\s+refused`)

// adviseOnTunnel adds a way out to the failure of an apply whose plan was saved only for its diff. A tunnel that a data
// source has opened has ended with the process of that plan.
func (o *Operation) adviseOnTunnel(out step.Outcome) {
	isSplitForDiff := o.shape.form == savedPlan && o.shape.isOnlyFor(diffSubject)
	if f := out.Failure; f != nil && isSplitForDiff && refusedOnLoopback().MatchString(out.Output.Tail()) {
		advice := "if a data source opens a tunnel, that has ended with the plan: apply in one step, with " + o.Steps.Hints.NoDiff
		f.Err, f.Tail = fmt.Errorf("%w; %s", f.Err, advice), advice+"\n"+f.Tail
	}
}
