package history

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Unsaved reports whether jobs[i] could not save its state, and a person still has to restore it. The launcher refuses
// to build on the stored state until a restore succeeds or that Job is deleted. jobs has the runs of the Jobs that
// exist, oldest first.
func Unsaved(jobs []Run, i int) bool {
	r := jobs[i]
	return r.NeedsRestore() && !r.Settled && !slices.ContainsFunc(jobs[i+1:], hasRestored)
}

// NeedsRestore reports whether the run could not save its state, and has left no journal from which the next one recovers.
func (r Run) NeedsRestore() bool { return r.Outcome == stateUnsaved && !r.Journaled }

func hasRestored(r Run) bool { return r.Op == naming.Restore && r.Outcome == succeeded }

// Settle sets [Run.Settled] on each run in jobs that, according to the history, was followed by a successful restore of
// the state. So [Unsaved] is right even if the Job of that restore is gone: restoring a cluster's backup brings back
// the failed Jobs, but not the completed ones. h must be the whole history, and not the short form from [DecodeDigest].
func (h History) Settle(jobs []Run) {
	for i, job := range jobs {
		for at, r := range slices.Backward(h.Runs) {
			// A copy of a Job that lacks its original's UID is matched by name. Of all Jobs with one name, only the
			// newest can have been copied.
			if r.is(job) || (job.Unplaced && r.Job == job.Job) {
				jobs[i].Settled = slices.ContainsFunc(h.Runs[at+1:], hasRestored)
				break
			}
		}
	}
}

// Journaled reports whether a run with this result, which may be nil, has left a journal from which the next
// run recovers. message is the one in its outcome.
func Journaled(res *result.Result, message string) bool {
	return res != nil && res.Journal != "" && !StateTooLarge(res, message)
}

// StateTooLarge reports whether a run could not save its state because that does not fit into a Secret.
func StateTooLarge(res *result.Result, message string) bool {
	if res != nil && res.State != nil && res.State.TooLarge {
		return true
	}
	return result.TooLarge(message) // an older runner says it only in the message
}
