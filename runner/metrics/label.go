package metrics

import (
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// other replaces label values that are not known.
const other = "other"

func kindLabel(kind naming.Kind) string {
	if _, err := naming.ParseKind(string(kind)); err != nil {
		return other
	}
	return string(kind)
}

func opLabel(op naming.Op) string {
	if _, err := naming.ParseOp(string(op)); err != nil {
		return other
	}
	return string(op)
}

// resultLabel returns "succeeded" or why the Job did not succeed: "none" if it left no result,
// "killed" if its runner died. The strings in a result come from a pod, so unknown ones must not
// become labels.
func resultLabel(r *result.Result) string {
	switch {
	case r == nil:
		return "none"
	case r.Succeeded():
		return "succeeded"
	case r.Error == nil && r.Partial:
		return "killed"
	case r.Error == nil:
		return "state-astray"
	}
	switch kind := r.Error.Kind; kind {
	case result.KindImageLayout, result.KindStep, result.KindInterrupted, result.KindBlocked, result.KindPlanChanged:
		return string(kind)
	}
	return other
}

// stepLabel returns the label value for a step: its name if that is a known one, and otherwise "other".
func stepLabel(step string) string {
	switch step {
	case "init", "force-unlock", "apply", "destroy", "apply-refresh-only", "plan", "show-json", "state-push", "state-list", "state-pull",
		"show", "import-plan", "import", "lock-probe":
		return step
	}
	return other
}

func reasonLabel(err error) string {
	switch reason := state.ReasonOf(err); reason {
	case state.NotFound, state.Lost, state.Replaced, state.Inconsistent, state.Corrupt, state.TooLarge, state.Encrypted, state.Mislabelled, state.Unavailable:
		return string(reason)
	}
	return other
}
