package history

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Unsaved reports whether only a person can save the state of jobs[i]. The launcher refuses to build on the
// state until a restore succeeds or that Job is deleted. jobs has the runs of the Jobs that exist, oldest first.
func Unsaved(jobs []Run, i int) bool {
	restored := func(r Run) bool { return r.Op == naming.Restore && r.Outcome == succeeded }
	return jobs[i].Outcome == stateUnsaved && !jobs[i].Journaled && !slices.ContainsFunc(jobs[i+1:], restored)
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
