package recorder

import (
	"cmp"

	"github.com/captf/captf-runner/runner/result"
)

// Ending is what is known about the state after a step and its rescue.
type Ending struct {
	State result.State // zero if the runtime had no trouble saving it
	Torn  bool
	// ReleasedLock is true if the runtime has died with the lock, and the runner has just released that lock.
	ReleasedLock bool
}

// Stored reports whether the backend has the last state that the runtime wrote.
func (e Ending) Stored() bool {
	saved := cmp.Or(e.State.Saved, result.SavedNormally)
	return !e.Torn && (saved == result.SavedNormally || saved == result.SavedPushed)
}
