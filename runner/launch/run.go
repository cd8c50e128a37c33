package launch

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Run is a Job of the object, as described by its annotations and its pods. For the copy of a Job, such as
// the restore of a cluster makes, it describes the original, and has always finished.
type Run struct {
	Name            string
	UID             types.UID
	ResourceVersion string
	naming.Job      // the operation and the attempt number, parsed from the Job's name

	InputsHash   string
	Tick         string
	Scope        *naming.Scope // nil if the Job has none
	Approval     string        // what was approved, as recorded on the Job
	ForceUnlock  string        // ID of the stale lock that the Job had to release
	LockVersion  string        // version of the lock Lease when the Job was created
	StateVersion string        // version of the state when the Job was created
	CreatedAt    time.Time
	// Owner is the object that the Job was created for. It has no UID if the Job was started by
	// hand.
	Owner corev1.ObjectReference
	// ByCAPTF is true if CAPTF's own controller has created the Job. Only [Clients.Look] returns such runs.
	ByCAPTF bool

	Finished   bool // the Job has the condition Complete or Failed, or only injected sidecars are left
	FinishedAt time.Time
	// Booked is true once a pass has recorded Outcome and has done everything that follows from it, such as backing up
	// the state and releasing the leases.
	Booked bool
	// Outcome is nil until it is recorded on the Job.
	Outcome *Outcome
	// Pods has the run's existing pods. Passes stop reading them once the Job is marked with [AnnotationBooked].
	Pods []Pod

	// copyUID is the UID of the Job in the API server if that Job is a copy, and otherwise empty.
	copyUID types.UID
	// generation is that of the object when the Job was created, or 0 if the Job does not say.
	generation int64
	// request is the value of [AnnotationApplyNow] that has asked for an apply, or "".
	request string
	// settled is true if the history shows a successful restore after this run, so that a state which the run could not
	// save no longer matters.
	settled bool
}

// Pod is a pod of a run.
type Pod struct {
	Name string
	// Ended is true if the pod is in phase Succeeded or Failed, or if only sidecars outlive its runner.
	Ended bool
	// Waiting is the reason why a container does not start, such as ImagePullBackOff.
	Waiting string
	Message string
}

// podRuns reports whether a pod of the run may still be working.
func (r Run) podRuns() bool {
	for _, p := range r.Pods {
		if !p.Ended {
			return true
		}
	}
	return false
}

// same reports whether the run has the Op, the InputsHash, the Tick and the Scope of d.
func (r Run) same(d Desired) bool {
	return r.Op == d.Op && r.InputsHash == d.InputsHash && r.Tick == d.Tick && scopeMark(r.Scope) == scopeMark(d.Scope)
}

// predates reports whether the run's Job is known to be from an earlier generation of the object.
func (r Run) predates(generation int64) bool { return r.generation > 0 && r.generation < generation }

// ends reports whether the run is a destroy of everything.
func (r Run) ends() bool { return r.Op == naming.Destroy && !r.Scope.Targeted() }

// verdict returns the verdict, empty if there is no outcome yet.
func (r Run) verdict() Verdict {
	if r.Outcome == nil {
		return ""
	}
	return r.Outcome.Verdict
}

// refused reports whether a guard or an approval has stopped the run before its changes.
func (r Run) refused() bool { return r.verdict() == Blocked || r.verdict() == PlanChanged }

// changedNothing reports whether the run is known to have ended before its first change.
func (r Run) changedNothing() bool {
	if r.Outcome == nil || r.verdict() == Succeeded {
		return false
	}
	// This is not a part of [Run.refused], because a controller retries what a policy has refused.
	stoppedByPolicy := r.Outcome.Reason == string(result.ReasonPolicy) && !r.Outcome.Unfinished
	return r.refused() || stoppedByPolicy || r.Outcome.Untouched
}

// result returns the result, nil if there is no outcome yet or the run left no result.
func (r Run) result() *result.Result {
	if r.Outcome == nil {
		return nil
	}
	return r.Outcome.Result
}

// plan returns the run's plan, or nil if it left none that could be approved.
func (r Run) plan() *result.Plan {
	res := r.result()
	if res != nil && res.Plan != nil && res.Plan.Hash != "" {
		return res.Plan
	}
	return nil
}

// imported reports whether the run has imported an object that a killed run had left outside the state.
func (r Run) imported() bool {
	res := r.result()
	return res != nil && res.Recovery != nil && res.Recovery.Imported+res.Recovery.Found > 0
}

// killedApply reports whether the run is an unsuccessful apply that may have created objects which the state lacks: it
// has held the lock, and has left either no result or a journal.
func (r Run) killedApply() bool {
	res := r.result()
	heldLock := r.Outcome != nil && !r.Outcome.Untouched
	mayHaveLeftObjects := res == nil || res.Journal != ""
	return r.Op == naming.Apply && r.verdict() != Succeeded && heldLock && mayHaveLeftObjects
}

// Applied reports whether there must be a state according to runs, which are sorted oldest first:
// one of them has written it, and no full destroy has succeeded since. Later runs that failed do not
// matter.
//
// It is exported only for the captf command.
func Applied(runs []Run) bool {
	for i := len(runs) - 1; i >= 0; i-- {
		if r := &runs[i]; mutates(r.Op) && r.verdict() == Succeeded {
			return !r.ends()
		}
	}
	return false
}

// Unsaved reports whether the state of runs[i] is still not saved to the backend: the run could not
// save it, left no journal to recover from, and no restore has succeeded since.
// The runs are sorted oldest first. A higher serial in
// the backend proves nothing, since a later run may have started without what this one did.
//
// It is exported only for the captf command.
func Unsaved(runs []Run, i int) bool {
	var since []history.Run
	for _, r := range runs[i:] {
		since = append(since, history.Run{
			Op: r.Op, Outcome: string(r.verdict()), Journaled: r.Outcome != nil && r.Outcome.Recoverable(), Settled: r.settled,
		})
	}
	return history.Unsaved(since, 0)
}

// lastRestore returns the index of the newest restore that succeeded, -1 if there is none.
func lastRestore(runs []Run) int {
	for i, r := range slices.Backward(runs) {
		if r.Op == naming.Restore && r.verdict() == Succeeded {
			return i
		}
	}
	return -1
}

func newest(runs []Run) *Run {
	if len(runs) == 0 {
		return nil
	}
	return &runs[len(runs)-1]
}
