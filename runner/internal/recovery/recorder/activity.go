package recorder

import (
	"strings"

	"github.com/captf/captf-runner/runner/runtime"
)

// activity follows what a runtime is waiting for. If that is nothing, or only a save, its next create may begin at any
// moment, however long it has been silent.
type activity struct {
	hasPlan  bool            // the step applies a saved plan
	applying bool            // the step has made its plan
	underWay map[string]bool // the changes, reads and actions that have begun and not ended
	saving   bool            // a save is waiting in the relay
}

// see reports whether an event has changed the activity.
func (a *activity) see(e runtime.Event) (isNews bool) {
	if !a.applying && (e.EndsPlan() || e.ChangesResource() || (a.hasPlan && e.HoldsLock())) {
		a.applying, isNews = true, true
	}
	if e.Hook == nil {
		return isNews
	}
	what := strings.Join([]string{e.Hook.Resource.Addr, e.Invocation.Resource, e.Invocation.Action}, " ")
	switch e.Type {
	case "apply_start", "action_start":
		a.underWay[what] = true
	case "apply_complete", "apply_errored", "action_complete", "action_errored":
		delete(a.underWay, what)
	default:
		return isNews
	}
	return true
}

// isBetweenChanges reports whether only the runtime itself, or a save, holds up the next change.
func (a *activity) isBetweenChanges() bool { return len(a.underWay) == 0 || a.saving }
