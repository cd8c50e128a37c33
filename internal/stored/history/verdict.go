package history

import (
	"fmt"
	"strings"

	"github.com/captf/captf-runner/internal/state/effect"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/result"
)

// DeadlineMessage returns the message for a run that has reached its deadline. It names the step, because Terraform's
// own output may not mention the deadline.
func DeadlineMessage(e *result.Error) string {
	where := "before its first step"
	if e.Step != "" {
		where = "in step " + e.Step
	}
	return strings.TrimSuffix(fmt.Sprintf("the run reached its deadline %s: %s", where, e.Tail), ": ")
}

// Judge returns how a run with this result has ended. It returns no verdict for the partial result of a killed runner,
// unless that result already has an error or says that a person is needed.
func Judge(r *result.Result) (verdict, reason, message string) {
	if r.Error != nil {
		reason = string(r.Error.Reason)
		message = r.Error.Tail
	}
	refused := r.Error != nil && (r.Error.Kind == result.KindBlocked || r.Error.Kind == result.KindPlanChanged)
	switch {
	case r.Partial && r.Error == nil && r.ExitCode() != result.ExitPerson:
		return "", "", ""
	case r.Succeeded():
		return succeeded, "", ""
	case r.State == nil && (reason == string(result.ReasonStateDamaged) || reason == string(result.ReasonStateTooLarge)):
		// This case and the next three count as failed, and not as an unsaved state. Here nothing is unsaved, and the
		// launcher checks for itself whether the state has been repaired.
	case r.State == nil && reason == string(result.ReasonRecovery):
	case reason == string(result.ReasonCopy), r.State == nil && reason == string(result.ReasonWrongPlace):
	// not Blocked, which means that nothing has changed: the Job's first pod has made changes
	case reason == jobmark.ReasonResumed:
	case r.ExitCode() == result.ExitPerson && !refused:
		return stateUnsaved, string(result.ReasonStateWrite), whereState(r, message)
	case r.Error.Kind == result.KindInterrupted:
		return interrupted, reason, message
	case r.Error.Kind == result.KindBlocked:
		return blocked, string(result.KindBlocked), message
	case r.Error.Kind == result.KindPlanChanged:
		return planChanged, string(result.KindPlanChanged), message
	case reason == "":
		reason = string(r.Error.Kind)
	}
	return failed, reason, message
}

// whereState says where the state is if it was not saved to the backend.
func whereState(r *result.Result, message string) string {
	created, example := unsavedCreates(r.Unsaved)
	isNowhere := r.State == nil || r.State.Where == ""
	switch {
	case isNowhere && r.Journal != "":
		return "the state was not saved; the next apply or destroy recovers from the journal: " + message
	case isNowhere && created > 0:
		return fmt.Sprintf("%d %s may be in no state, such as %s; import or delete them: %s", created, plural.Of("resource", created), example, message)
	case isNowhere:
		return message
	case r.Partial && r.State.Saved == result.SavedLost:
		return "the runner was killed while rescuing the state, which may be lost"
	}
	return strings.TrimSuffix(fmt.Sprintf("the state is in %s: %s", Location(r.State), message), ": ")
}

// unsavedCreates counts the unsaved changes that may have created an object, and returns the address of one. Updates
// and deletes do not count, since the state has their objects. A change that u counts but does not list may be a
// create. Without any listed create, it returns 0.
func unsavedCreates(u *result.Unsaved) (count int, example string) {
	if u == nil {
		return 0, ""
	}
	count = u.Count
	for _, r := range u.Resources {
		if effect.Of(r.Action).StaysTracked() {
			count--
		} else if example == "" {
			example = r.Address
		}
	}
	if example == "" {
		return 0, ""
	}
	return count, example
}

// Location returns where an unsaved state is. A state reported as lost is in the working directory. If
// that is an emptyDir, the kubelet removes it as soon as the pod has ended.
func Location(s *result.State) string {
	if s.Saved == result.SavedLost {
		return s.Where + " (deleted with the pod, unless it is on a volume)"
	}
	return s.Where
}
