package trust

import (
	"errors"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/state"
)

// Verdict says whether a Job may build on a state.
type Verdict string

// The verdicts on a state. A Job may start only if the verdict is Sound, Unwritten, Torn or Elsewhere.
const (
	Sound     Verdict = "sound"
	Unwritten Verdict = "unwritten" // there is no state, and none is expected
	Torn      Verdict = "torn"      // a killed run has left the state partly written, and the next Job repairs it
	Elsewhere Verdict = "elsewhere" // the state is in the root module's own backend, which only a Job can read
	Changing  Verdict = "changing"  // the state looks damaged, but the holder of the lock may be writing it
	Lost      Verdict = "lost"      // there is no state, but the stack's Jobs or custom resource show that there was one
	Unsound   Verdict = "unsound"   // a person has to fix the problem in [State.Err]
)

// Trusted reports whether a Job may start.
func (v Verdict) Trusted() bool { return v == Sound || v == Unwritten || v == Torn || v == Elsewhere }

// Circumstances holds what [State.Verdict] needs to know besides the state and its backups.
type Circumstances struct {
	Applied  bool          // the stack's Jobs or custom resource show that it was applied, so it must have a state
	Lock     *lock.Finding // the verdict on the state lock; nil if the lock was not read
	Mendable bool          // the journal names a copy of the state with which a Job can repair a damaged one
}

// held reports whether someone who may be alive holds the lock.
func (c Circumstances) held() bool {
	return c.Lock != nil && (c.Lock.Verdict == lock.Alive || c.Lock.Verdict == lock.Foreign)
}

// Verdict judges the state. It is a pure function.
func (s State) Verdict(c Circumstances) Verdict {
	switch {
	case intact(s.Err):
		return Sound
	case errors.Is(s.Err, state.Elsewhere):
		return Elsewhere
	case s.missing() && !c.Applied:
		return Unwritten
	case errors.Is(s.Err, state.NotFound):
		return Lost
	case state.Damaged(s.Err) && c.held():
		return Changing
	case state.Damaged(s.Err) && c.Mendable:
		return Torn
	}
	return Unsound
}
