package trust

import (
	"errors"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/state"
)

// Verdict says whether a Job may build on a state.
type Verdict string

// The verdicts. A Job may start after the first four.
const (
	Sound     Verdict = "sound"
	Unwritten Verdict = "unwritten" // there is no state, and none is expected
	Torn      Verdict = "torn"      // a killed run has damaged it, and the next Job mends it
	Elsewhere Verdict = "elsewhere" // it is in its root's own backend, which only a Job sees
	Changing  Verdict = "changing"  // it looks damaged, but the holder of the lock may be writing it
	Lost      Verdict = "lost"      // only the Jobs or the object show that there should be a state
	Unsound   Verdict = "unsound"   // a person has to act on State.Err
)

// Trusted reports whether a Job may start.
func (v Verdict) Trusted() bool { return v == Sound || v == Unwritten || v == Torn || v == Elsewhere }

// Circumstances is what is known besides the state and its copies.
type Circumstances struct {
	Applied  bool          // the object or its Jobs say that there must be a state
	Lock     *lock.Finding // nil if it was not read
	Mendable bool          // the journal names a copy that may replace a damaged state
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
