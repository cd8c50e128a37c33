package launch

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// The types of [Status.Conditions].
const (
	ConditionReady   = "Ready"   // the inputs are applied, and the state can be trusted
	ConditionDrifted = "Drifted" // the last check found that an apply would change something
	ConditionFetched = "Fetched" // the last look at the branch of a root from git has worked
)

// Reasons of conditions, besides those of decisions.
const (
	ReasonApplied    = "Applied"
	ReasonFailed     = "JobFailed"
	ReasonNotCreated = "JobNotCreated"
	ReasonDrift      = "DriftDetected"
	ReasonNoDrift    = "NoDrift"
	ReasonNotChecked = "NotChecked"
	ReasonFetched    = "Fetched"
	ReasonNoOutputs  = "OutputsNotWritten"
)

// conditions returns those that the pass knows something about.
func conditions(o Observed, d Decision) []metav1.Condition {
	switch {
	case d.Action == Book, d.Action == Follow && (checks(d.Run.Op) || d.Run.Op == naming.Fetch):
		return nil
	case d.Action != Follow && o.Desired.Op == naming.Fetch: // it says nothing about the apply
		if d.Action != Refuse && o.lastFailure() == nil {
			return nil
		}
		return []metav1.Condition{pending(ConditionFetched, metav1.ConditionFalse, o, d)}
	case d.Action == Follow && d.Run.Op == naming.Plan && d.Run.Owner.UID == "": // a plan by hand
		return nil
	case d.Action == Follow:
		o.Desired = Desired{Op: d.Run.Op, InputsHash: d.Run.InputsHash, Tick: d.Run.Tick}
		return []metav1.Condition{pending(ConditionReady, metav1.ConditionFalse, o, d)}
	}
	all := []metav1.Condition{ready(o, d), drifted(o, d)}
	if head := cmp.Or(o.History[naming.Fetch].Commit, o.History[naming.Apply].Commit); head != "" {
		all = append(all, newCondition(ConditionFetched, metav1.ConditionTrue, ReasonFetched, "the root is at commit "+head))
	}
	return all
}

// readable returns the StateReadable condition. An unreadable state comes first, then a foreign
// lock, then changed inputs.
func (o Observed) readable() state.Condition {
	err := o.State.Err
	switch {
	case err != nil && !errors.Is(err, state.NotFound):
	case o.Lock.Verdict == lock.Foreign:
		err = state.LockedBy(o.Lock.Lock.Info.String())
	case err == nil && o.Desired.InputsHash != "" && o.Desired.Op == naming.Apply:
		err = o.State.Summary.CheckInputs(o.Desired.InputsHash)
	}
	return state.Readable(err)
}

// checks reports whether op only looks at what has been applied.
func checks(op naming.Op) bool { return op == naming.Drift || op == naming.Refresh }

func ready(o Observed, d Decision) metav1.Condition {
	applied := checks(o.Desired.Op) || o.Desired.Op == naming.Apply && o.done()
	if !applied || d.Reason == ReasonNoVariables {
		return pending(ConditionReady, metav1.ConditionFalse, o, d)
	}
	return readyOnceApplied(o)
}

func readyOnceApplied(o Observed) metav1.Condition {
	if reason, bad := untrusted(o); bad {
		return newCondition(ConditionReady, metav1.ConditionFalse, string(reason), o.State.Err.Error())
	}
	return newCondition(ConditionReady, metav1.ConditionTrue, ReasonApplied, "the inputs are applied")
}

func drifted(o Observed, d Decision) metav1.Condition {
	check := o.History[naming.Drift]
	switch found := check.Drift; {
	case checks(o.Desired.Op) && (d.Action == Refuse || o.lastFailure() != nil):
		return pending(ConditionDrifted, metav1.ConditionUnknown, o, d)
	case found == nil:
		return newCondition(ConditionDrifted, metav1.ConditionUnknown, ReasonNotChecked, "no check has ended since the last apply")
	case found.Detected:
		return newCondition(ConditionDrifted, metav1.ConditionTrue, ReasonDrift, describe(found.Resources, found.Create, found.Update, found.Replace, found.Delete))
	}
	return newCondition(ConditionDrifted, metav1.ConditionFalse, ReasonNoDrift, "job "+check.Job+" found none")
}

// pending says why what is desired is not done. The cause of a failure stays while it is retried.
func pending(kind string, status metav1.ConditionStatus, o Observed, d Decision) metav1.Condition {
	if r := o.lastFailure(); r != nil && d.Action != Cleanup {
		cause := fmt.Sprintf("job %s: %s: %s", r.Name, r.Outcome.Reason, r.Outcome.Message)
		if d.Reason == ReasonBackingOff { // its countdown would change the status, and so cause another pass
			return newCondition(kind, status, ReasonFailed, cause)
		}
		d.Message += "; before that, " + cause
	}
	return newCondition(kind, status, d.Reason, d.Message)
}

// lastFailure returns the last attempt at what is desired that failed, unless one has succeeded since.
func (o Observed) lastFailure() *Run {
	for _, r := range slices.Backward(o.ofDesired()) {
		switch {
		case r.verdict() == Succeeded:
			return nil
		case r.Outcome != nil && r.Outcome.Counts():
			return &r
		}
	}
	return nil
}

// notStarted returns the conditions after a pass that failed, for example over a quota.
func notStarted(o Observed, r Report, err error) []metav1.Condition {
	if r.Decision.Action != Start || r.Created != "" || checks(o.Desired.Op) || o.Desired.Op == naming.Fetch {
		return nil
	}
	return []metav1.Condition{newCondition(ConditionReady, metav1.ConditionFalse, ReasonNotCreated, err.Error())}
}

func newCondition(kind string, status metav1.ConditionStatus, reason, message string) metav1.Condition {
	return metav1.Condition{Type: kind, Status: status, Reason: reason, Message: result.Cut(result.Plain(message), state.MaxMessage)}
}

// describe counts changes, and names the first few.
func describe(list []result.Change, create, update, replace, remove int) string {
	const named = 10
	parts := []string{fmt.Sprintf("%d to create, %d to update, %d to replace, %d to delete", create, update, replace, remove)}
	for _, c := range list[:min(len(list), named)] {
		parts = append(parts, c.Action+" "+c.Address)
	}
	return strings.Join(parts, "; ")
}
