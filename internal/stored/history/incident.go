package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Incident is a run that has stopped before its work was done, together with the other runs that decide what a person
// should do next. Every run but Run may be nil.
type Incident struct {
	Run *Run
	// Retry is the newest attempt to repeat or recover Run, if that attempt has stopped too, before it changed
	// anything.
	Retry *Run
	// Plan is the newest plan after Run, whatever its scope, if it has succeeded and is still of use.
	Plan *Run
	// Exec is the newest exec, if it has succeeded and came after both Run and Retry.
	Exec *Run
	// Since is the start of the last apply or destroy that has succeeded for the whole stack. It is zero without one.
	Since time.Time
	// CutOff is the newest apply after Since that was interrupted during its changes. It is often Run itself.
	CutOff *Run
	// Superseded is true if CutOff has left a Helm release pending, and a later run has planned other values for it.
	Superseded bool
}

// Latest returns the run that has stopped last.
func (in Incident) Latest() *Run {
	if in.Retry != nil {
		return in.Retry
	}
	return in.Run
}

// Includes reports whether the Job with this UID is the incident's Run or Retry. It is false for a nil Incident.
func (in *Incident) Includes(uid string) bool {
	return in != nil && (in.Run.UID == uid || in.Latest().UID == uid)
}

// decidesIncident has a test for each kind of run that [incidentOf] needs. Only the newest run of each kind matters.
var decidesIncident = []func(Run) bool{isAttempt, leftMark, wasCutOffMidway, supersedes, hasOp(naming.Recover), hasOp(naming.Plan), hasOp(naming.Exec)}

// incidentOf returns the open incident of a state. It returns nil if there is none, or if a run is under way that may
// end it. The parameter unfinished is [Summary.Unfinished].
//
// A successful apply also ends the incident of a destroy. That is how a person abandons a destroy.
func incidentOf(runs []Run, unfinished *Run) *Incident {
	if change := newest(runs, decidesChange); change == nil || change.Outcome == Running {
		return nil
	}
	isLater := func(a, b *Run) bool { return a != nil && indexOf(runs, a) > indexOf(runs, b) }
	in := &Incident{Run: cmp.Or(UnfinishedDestroy(runs), unfinished)}
	latest := newest(runs, isAttempt)
	recovery := newest(runs, hasOp(naming.Recover))
	if isLater(recovery, latest) && recovery.Reason == string(result.ReasonRecovery) {
		latest = recovery
	}
	switch {
	case !isLater(latest, in.Run) || latest.Outcome == succeeded || latest.Reason == string(result.ReasonDeclined):
	case in.Run != nil && latest.repeats(*in.Run):
		in.Retry = latest
	// The newest run has changed nothing, but was interrupted or has stopped at an object, so it is the incident.
	case latest == newest(runs, anyRun) && (latest.isCutOffUnasked() || latest.Cause != nil):
		in.Run = latest
	}
	if in.Run == nil {
		return nil
	}
	if plan := newest(runs, hasOp(naming.Plan)); isLater(plan, in.Run) && plan.Outcome == succeeded && plan.Plan != nil {
		wasRecoveredSince := plan.Plan.Hash == "" && plan != newest(runs, decidesChange)
		if !wasRecoveredSince && !plan.Keyless {
			in.Plan = plan
		}
	}
	if exec := newest(runs, hasOp(naming.Exec)); isLater(exec, in.Latest()) && exec.Outcome == succeeded {
		in.Exec = exec
	}
	if complete := newest(runs, isComplete); complete != nil {
		in.Since = complete.Started
	}
	if cutOff := newest(runs, wasCutOffMidway); isLater(cutOff, newest(runs, isComplete)) {
		in.CutOff = cutOff
		in.Superseded = isLater(newest(runs, supersedes), cutOff)
	}
	return in
}

// UnfinishedDestroy looks at the last run that may have changed resources. It returns that run if it is a destroy that
// has not succeeded, and otherwise nil.
func UnfinishedDestroy(runs []Run) *Run {
	if mark := newest(runs, leftMark); mark != nil && mark.Op == naming.Destroy && mark.Outcome != succeeded {
		return mark
	}
	return nil
}

// indexOf returns the index of the element of runs that r points to, or -1 if r is nil.
func indexOf(runs []Run, r *Run) int {
	for i := range runs {
		if &runs[i] == r {
			return i
		}
	}
	return -1
}

// CutOff reports whether the run was interrupted or killed, as opposed to failing with an error of its own.
func (r Run) CutOff() bool {
	return r.Outcome == interrupted || slices.Contains([]string{string(result.ReasonKilled), "oom-killed", jobmark.ReasonResumed}, r.Reason)
}

// isCutOffUnasked reports whether the run was stopped or killed, other than by a cancel. If a person has cancelled a
// run that had changed nothing, there is no reason to advise repeating it.
func (r Run) isCutOffUnasked() bool { return r.CutOff() && r.Reason != jobmark.ReasonCancelled }

// Refused reports whether a guard or an approval has stopped the run before its changes.
func (r Run) Refused() bool { return r.Outcome == blocked || r.Outcome == planChanged }

// NeedsReview reports whether a safeguard has stopped an apply or a destroy which would go ahead with an approval.
func (r Run) NeedsReview() bool {
	isBlocked := r.Outcome == blocked && r.Reason != string(result.ReasonDeclined)
	return isAttempt(r) && (isBlocked || r.Reason == string(result.ReasonWrongPlace))
}

func (r Run) repeats(earlier Run) bool {
	return r.Op == naming.Recover || (r.Op == earlier.Op && r.Targets == earlier.Targets)
}

func wasCutOffMidway(r Run) bool { return r.Unfinished && r.CutOff() }

func supersedes(r Run) bool {
	return r.Obstacles != nil && slices.ContainsFunc(r.Obstacles.Objects, func(o cause.Object) bool { return o.Release.Superseded })
}

func isAttempt(r Run) bool { return r.Op == naming.Apply || r.Op == naming.Destroy }

// leftMark reports whether an apply or a destroy has succeeded, or may have changed resources.
func leftMark(r Run) bool {
	mayLackYes := r.Asks && r.Approved == ""
	mayHaveBegun := r.isCutOffUnasked() && !r.Untouched && !mayLackYes
	hasBegunDestroy := r.Op == naming.Destroy && (r.Changes != nil || mayHaveBegun)
	return isAttempt(r) && (r.Outcome == succeeded || r.Unfinished || hasBegunDestroy)
}

func hasOp(op naming.Op) func(Run) bool { return func(r Run) bool { return r.Op == op } }
