package operation

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/runtime"
)

// unnamedAction stands for a Terraform action whose address is not known.
const unnamedAction = "an action of this root"

var actionTrigger = lazyregexp.New(`\baction_trigger\b`)

// actions follows the Terraform actions of one command. Terraform exits with 0 if a stop cuts one off, and no later
// plan invokes it again, because the change that has triggered it is in the state.
type actions struct {
	left     int      // how many of the planned ones have not ended
	open     []string // those that have begun, and not ended
	mayBeDue bool     // a resource has changed, which may have triggered one
}

func (o *Operation) watchActions(c *step.Command) *actions {
	a := &actions{left: o.approved.Actions}
	if c.Changes {
		c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) { a.see(e, o.Steps.Stop.Cause() != nil) })
	}
	return a
}

// mayInvokeActions reports false only if the next command is known to invoke no action.
func (o *Operation) mayInvokeActions() bool {
	if o.Approval.needsPlan() {
		return o.approved.Actions > 0
	}
	return !o.Destroys() && o.Root.Mentions(actionTrigger())
}

// see notes an event. stopping is true once the run has been told to stop.
func (a *actions) see(e runtime.Event, stopping bool) {
	switch {
	case e.EndsPlan():
		a.left = e.Changes.Actions
	case e.ChangesResource():
		a.mayBeDue = true
	case e.Hook == nil:
	case e.Type == "action_start":
		a.open = append(a.open, e.Hook.Action)
	case e.Type == "action_complete", e.Type == "action_errored" && !stopping:
		a.left--
		if i := slices.Index(a.open, e.Hook.Action); i >= 0 { // several resources may invoke the same action
			a.open = slices.Delete(a.open, i, i+1)
		}
	}
}

// unfinished returns the actions that a command which has ended early may have cut off or skipped.
func (a *actions) unfinished() []string {
	if len(a.open) == 0 && a.left > 0 && a.mayBeDue {
		return []string{unnamedAction}
	}
	return slices.Compact(slices.Sorted(slices.Values(a.open)))
}

// orCutOff returns the error of a command, which is an interruption if a stop has left an action unfinished.
func (a *actions) orCutOff(stop *runtime.Stop, name string, err error) error {
	unfinished := a.unfinished()
	if stop.Cause() == nil || len(unfinished) == 0 {
		return err
	}
	f := failure.Interrupted(stop, name, "the step was interrupted")
	if err != nil {
		f = failure.From(err, stop)
	}
	text := console.Some(unfinished) + " has not ended, and the next apply may skip it: check what it has done"
	f.Tail = text + "\n" + cmp.Or(f.Tail, f.Err.Error())
	f.Err = fmt.Errorf("%w; %s", f.Err, text)
	return f
}
