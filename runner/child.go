package runner

import (
	"errors"
	"sync"
	"time"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// child is what the run knows about the process of the step that it started last, and about the
// lock that the process took. No runtime prints the ID of its own lock, and one that is killed does
// not release it.
type child struct {
	start  time.Time
	gaveUp error // why the runner stopped it: errOverdue or errUnanswered
	gone   bool  // none of its processes is left

	lock     string    // ID of the lock that it was seen to hold
	lockedAt time.Time // when it first showed that it holds the lock
	leftLock bool      // it did not release the lock, or did not say so
	mayHave  bool      // it may have held the lock, whatever it showed

	observing sync.WaitGroup // requests about its lock that are still running
}

// begin resets c for a child that starts now.
func (c *child) begin() { c.start, c.lockedAt = time.Now(), time.Time{} }

// fail records how a child ended whose step failed.
func (c *child) fail(s step, f *failure, exit runtime.Exit, output *runtime.Output) {
	cut := diedOf(f.reason) || !cameToEnd(exit, output)
	c.gone = exit.GroupGone
	c.mayHave = cut && s.mayLock() || mayHaveLock(f, output)
	c.leftLock = c.mayHave || cut
}

// holds reports whether the child is this holder of the lock; nil means that the lock is free. A
// lock of the child was created after the child started and before it showed that it holds the
// lock. Any other lock belongs to someone who took it away or took it later.
func (c *child) holds(holder *lock.Info) bool {
	return holder != nil && onThisHost(holder) && !holder.Created.Before(c.start) && !holder.Created.After(c.lockedAt)
}

// mayHold reports whether the child may be this holder of the lock, seen after the step. If the
// lock is free (nil), the child may still get it: a request for the lock that was never answered
// may still be on its way.
func (c *child) mayHold(holder *lock.Info, step string) bool {
	if holder == nil {
		return step != stepInit && errors.Is(c.gaveUp, errUnanswered)
	}
	return onThisHost(holder) && !holder.Created.Before(c.start)
}

// left reports whether this lock is the child's or, if that was never seen, probably is.
func (c *child) left(holder *lock.Info) bool {
	return holder.ID == c.lock || c.mayHaveLeft() && c.mayHold(holder, "")
}

// leftUnseen reports whether the child ended without releasing a lock whose ID was never seen.
func (c *child) leftUnseen() bool {
	return c.lock == "" && c.leftLock && c.gone && !c.lockedAt.IsZero()
}

// mayHaveLeft reports whether the child may have left a lock whose ID was never seen.
func (c *child) mayHaveLeft() bool {
	return c.lock == "" && c.leftLock && (c.mayHave || !c.lockedAt.IsZero())
}

// mayHaveLock reports whether a failed step may have taken a lock that it could not release. The
// runtimes take the lock before they read the state, and if that fails, they do not mention that
// releasing the lock failed too. The answer to a request for the lock may also have been lost.
func mayHaveLock(f *failure, output *runtime.Output) bool {
	return f.reason == result.ReasonBackend || f.reason != result.ReasonLockLost && output.LeftLock()
}

// diedOf reports whether the reason means that a child was killed or crashed.
func diedOf(reason result.Reason) bool {
	return reason == result.ReasonKilled || reason == result.ReasonCrashed
}
