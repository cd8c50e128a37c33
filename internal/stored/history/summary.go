package history

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Wait says what a person has to do next for a state.
type Wait string

const (
	Answer   Wait = "answer"   // a Job has shown its plan, and waits
	Apply    Wait = "apply"    // an apply is unfinished, and nothing else has to come first
	Approval Wait = "approval" // a plan has changes, or a guard has stopped a run
	Destroy  Wait = "destroy"  // a destroy is unfinished, and nothing else has to come first
	Plan     Wait = "plan"     // an apply is unfinished, and it was cancelled or its approval has ended
	Recovery Wait = "recovery" // a run has stopped at objects that a killed run has left
	Restore  Wait = "restore"  // a run could not save its state
)

// Summary is the current status of a state, as its runs show it.
type Summary struct {
	// Last is the newest run. It is nil if no run is known.
	Last *Run
	// Check is the last drift check that succeeded. It is nil if the resources were changed since.
	Check *Run
	// Waits is what a person has to do, or empty if no person is needed. [Summarize] never sets [Answer], because the
	// history does not show it. If there is an Incident, package next makes the final decision.
	Waits Wait
	// Cause is the run that Waits is about, or nil.
	Cause *Run
	// Unfinished is the newest apply that has begun to change resources and did not succeed. It is nil if there is
	// none, or if a later successful run has covered the same resources.
	Unfinished *Run
	// Applied is the last successful apply without targets. It is nil if there is none, or if the whole stack was
	// destroyed since.
	Applied *Run
	// Hotfix is the newest successful apply with targets, if it came after Applied. The inputs of Applied may undo it.
	Hotfix *Run
	// Incident describes an apply or a destroy that has stopped. It is nil if there is none, or if a later run has made
	// up for it.
	Incident *Incident
}

// Summarize computes the status of a state, so that all callers agree on it. runs has all known runs, and jobs has the
// runs whose Jobs still exist. Both are sorted oldest first.
func Summarize(runs, jobs []Run) Summary {
	s := Summary{Last: newest(runs, anyRun)}
	check := newest(runs, decidesDrift)
	if check != nil && check.Op == naming.Drift {
		s.Check = check
	}
	complete := newest(runs, isComplete)
	if complete != nil && complete.Op == naming.Apply {
		s.Applied = complete
	}
	if hotfix := newest(runs, isHotfix); indexOf(runs, hotfix) > indexOf(runs, complete) {
		s.Hotfix = hotfix
	}
	open := unfinished(runs)
	if len(open) > 0 {
		s.Unfinished = open[0]
	}
	change := newest(runs, decidesChange)
	if plan := newest(runs, hasOp(naming.Plan)); plan != nil && change.lacksReplaceOf(plan) {
		change = plan
	}
	s.Waits, s.Cause = waits(jobs, change, s.Unfinished)
	if s.Waits != Restore {
		s.Incident = incidentOf(runs, s.Unfinished)
	}
	return s
}

// lacksReplaceOf reports whether r was refused with the unused hash of a plan whose --replace it lacks. That plan still
// waits.
func (r Run) lacksReplaceOf(plan *Run) bool {
	isUnused := r.Outcome == planChanged && r.Plan != nil && r.Plan.Hash != ""
	return isUnused && plan.Replaces && !r.Replaces && plan.Plan != nil && plan.Plan.Hash == r.Approved
}

// waits returns what a person has to do first, and for which run. The parameter change is the newest apply, destroy,
// restore, plan or recovery, and unfinished is [Summary.Unfinished]. Either may be nil.
func waits(jobs []Run, change, unfinished *Run) (Wait, *Run) {
	for i := range slices.Backward(jobs) {
		if Unsaved(jobs, i) {
			return Restore, &jobs[i]
		}
	}
	if change == nil || change.Outcome == Running {
		return "", nil
	}
	if wait := askedBy(change); wait != "" {
		return wait, change
	}
	if unfinished != nil {
		return Apply, unfinished
	}
	return "", nil
}

// askedBy returns what a run that has ended asks of a person, or "" if it asks nothing.
func askedBy(r *Run) Wait {
	if r.Reason == string(result.ReasonDeclined) {
		return ""
	}
	if r.Reason == string(result.ReasonRecovery) {
		return Recovery
	}
	refusedWithNewPlan := r.Outcome == planChanged && !NothingToApprove(r.Plan)
	if r.Outcome == blocked || r.NeedsReview() || refusedWithNewPlan {
		return Approval
	}
	hasPlanned := r.Op == naming.Plan && r.Outcome == succeeded && r.Plan != nil && !r.Keyless
	if !hasPlanned {
		return ""
	}
	lacksKilledRunsObjects := r.Plan.Hash == ""
	if lacksKilledRunsObjects {
		return Recovery
	}
	if r.Plan.Empty() {
		return ""
	}
	return Approval
}

// NothingToApprove reports whether the plan of a refused run has no changes or no hash. The hash is missing, for
// example, if the run was refused because its approval was used up.
func NothingToApprove(p *result.Plan) bool { return p != nil && (p.Hash == "" || p.Empty()) }

// unfinished returns the unfinished applies, newest first, and at most one for each set of targets. A targeted
// success makes up only for an apply with the same targets.
func unfinished(runs []Run) (open []*Run) {
	decided := map[string]bool{}
	for i, r := range slices.Backward(runs) {
		switch {
		case isComplete(r):
			return open
		case r.Unfinished && !decided[r.Targets]:
			open = append(open, &runs[i])
			decided[r.Targets] = true
		case r.Op == naming.Apply && r.Outcome == succeeded && r.Targets != "":
			decided[r.Targets] = true
		}
	}
	return open
}

// decisive returns the few runs that [Summarize] looks at, which make up the digest. Each is the newest of its kind, so
// they give the same summary as all runs do, even after further runs are added.
func decisive(runs []Run) (few []Run) {
	wanted := append(unfinished(runs), newest(runs, anyRun), newest(runs, decidesDrift), newest(runs, isComplete), newest(runs, isHotfix), newest(runs, decidesChange))
	for _, matches := range decidesIncident {
		wanted = append(wanted, newest(runs, matches))
	}
	for i := range runs {
		if slices.Contains(wanted, &runs[i]) {
			few = append(few, runs[i])
		}
	}
	return few
}

func newest(runs []Run, matches func(Run) bool) *Run {
	for i := range slices.Backward(runs) {
		if matches(runs[i]) {
			return &runs[i]
		}
	}
	return nil
}

func anyRun(Run) bool { return true }

func decidesDrift(r Run) bool {
	return r.Outcome == succeeded && !r.Targeted && (r.Op == naming.Drift || r.Op == naming.Apply || r.Op == naming.Destroy)
}

// isComplete reports whether a run has applied or destroyed everything.
func isComplete(r Run) bool {
	return r.Outcome == succeeded && !r.Targeted && (r.Op == naming.Apply || r.Op == naming.Destroy)
}

func isHotfix(r Run) bool { return r.Outcome == succeeded && r.Targeted && r.Op == naming.Apply }

func decidesChange(r Run) bool { return changes(r.Op) || r.Op == naming.Plan || r.Op == naming.Recover }

func changes(op naming.Op) bool {
	return op == naming.Apply || op == naming.Destroy || op == naming.Restore
}
