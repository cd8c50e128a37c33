package operation

import (
	"cmp"
	"fmt"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// unnamedAction stands for a Terraform action whose address is not known.
const unnamedAction = "an action of this root"

var (
	actionTrigger = lazyregexp.New(`\baction_trigger\b`)
	destroyEvent  = lazyregexp.New(`\b(before|after)_destroy\b`)
)

// plannedActions returns the invocations of a saved plan, which its apply does not announce.
func plannedActions(p *tfjson.Plan) (all []runtime.Invocation) {
	for _, a := range p.ActionInvocations {
		if a != nil && a.LifecycleActionTrigger != nil {
			trigger := a.LifecycleActionTrigger
			all = append(all, runtime.Invocation{Action: a.Address, Resource: trigger.TriggeringResourceAddress, Event: trigger.ActionTriggerEvent})
		}
	}
	return all
}

// mayInvokeActions reports false only if the next command is known to invoke no action.
func (o *Operation) mayInvokeActions() bool {
	if o.Approval.needsPlan() {
		return o.approved.Actions > 0
	}
	if o.Destroys() {
		return o.Root.Mentions(destroyEvent())
	}
	return o.Root.Mentions(actionTrigger())
}

// unfinishedActions returns the actions that a command which has ended early may have cut off or skipped.
func unfinishedActions(actions *step.Actions) []string {
	p := actions.Progress()
	names := step.ActionNames(slices.Concat(p.Open, p.Due))
	if len(names) == 0 && p.HasMore {
		return []string{unnamedAction}
	}
	return names
}

// orCutOff returns the error of a command, which is an interruption if a stop has left an action unfinished.
func orCutOff(stop *runtime.Stop, c step.Command, err error) error {
	unfinished := unfinishedActions(c.Actions)
	if stop.Cause() == nil || len(unfinished) == 0 {
		return err
	}
	f := failure.Interrupted(stop, c.Name, "the step was interrupted")
	if err != nil {
		f = failure.From(err, stop)
	}
	text := console.Some(unfinished) + " has not ended: check what it has done"
	f.Tail = text + "\n" + cmp.Or(f.Tail, f.Err.Error())
	f.Err = fmt.Errorf("%w; %s", f.Err, text)
	return f
}

// judgeKillForAction lets an apply end as interrupted, although the runner's kill for an open action has cost the state
// some creates. The next run recovers those from the journal, as after the kill of a pod.
func (o *Operation) judgeKillForAction(out step.Outcome) {
	f := out.Failure
	wasKilledForAction := f != nil && f.Kind == result.KindInterrupted && out.Exit.Killed && out.Actions.Progress().Guards()
	if !wasKilledForAction || !o.Steps.Report.LeaveToJournal() {
		return
	}
	const text = "the runtime was killed so that no change follows an open action, and neither the state nor a journal has its last creates"
	f.Kind, f.Reason = result.KindStep, result.ReasonStateWrite
	f.Tail = text + "\n" + f.Tail
	f.Err = fmt.Errorf("%w; %s", f.Err, text)
}
