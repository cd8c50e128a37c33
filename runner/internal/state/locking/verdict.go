package locking

import (
	"errors"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// child is what the run knows about the process that it started last, and about the lock that the
// process took. No runtime prints the ID of its own lock, and one that is killed does not release it.
type child struct {
	host     string
	start    time.Time
	lockedAt time.Time // when it first showed that it holds the lock
	lock     string    // ID of the lock that it was seen to hold

	gone        bool // none of its processes is left
	mayHaveLeft bool // it may have held the lock, and did not say that it released it
	unanswered  bool // its request for the lock may still be on its way
}

// failed returns c after its command has failed.
func (c child) failed(o step.Outcome) child {
	reason := o.Failure.Reason
	cut := reason == result.ReasonKilled || reason == result.ReasonCrashed || !o.Concluded()
	// init takes the lock if there is no state yet
	mayLock := o.Locks || o.Name == step.Init || !c.lockedAt.IsZero()
	// The runtimes take the lock before they read the state. If that read fails, they do not mention that releasing the
	// lock has failed too. The answer to a request for the lock may also have been lost.
	unreleased := reason == result.ReasonBackend || reason != result.ReasonLockLost && o.Output.LeftLock()
	c.gone, c.mayHaveLeft = o.Exit.GroupGone, cut && mayLock || unreleased
	c.unanswered = o.Name != step.Init && errors.Is(o.GaveUp, backend.ErrUnanswered)
	return c
}

// mayHold reports whether the child may be this holder: the lock was taken on this host since it
// started. If the lock is free (nil), it reports whether the child may still get it.
func (c child) mayHold(holder *lock.Info) bool {
	if holder == nil {
		return c.unanswered
	}
	return c.host != "" && holder.Host() == c.host && !holder.Created.Before(c.start)
}

// holds reports whether holder is certainly the child. A lock that was created after the child first showed that it has
// one cannot be the child's: somebody has broken its lock, or has taken the lock after it.
func (c child) holds(holder *lock.Info) bool {
	return holder != nil && c.mayHold(holder) && !holder.Created.After(c.lockedAt)
}

// leftUnseen reports whether the child may have left a lock whose ID was never seen.
func (c child) leftUnseen() bool { return c.lock == "" && c.mayHaveLeft }

// left reports whether holder is the lock that the child has left. If the ID of the child's lock was never seen, it
// reports whether that is probable.
func (c child) left(holder *lock.Info) bool {
	return holder.ID == c.lock || c.leftUnseen() && c.mayHold(holder)
}

// alone reports whether every earlier lock holder with this host name must be dead. As PID 1, the runner has outlived
// all processes of an earlier container. The host name also has to be that of a pod of the Job, which is the Job's name
// and five characters. With hostNetwork or a custom host name, other pods could have the same one.
func alone(pid int, host, job string) bool {
	suffix, ok := strings.CutPrefix(host, job+"-")
	return pid == 1 && job != "" && ok && len(suffix) == 5
}

// afterCommand returns the outcome of the runtime's force-unlock, which has ended with this exit code and output. The
// argument now is what a release would find after the command. If it is nil because the lock cannot be seen, the output
// decides. The second result is false if the command really failed.
func afterCommand(now *lock.Unlock, exit int, text string) (lock.Unlock, bool) {
	switch {
	case now == nil, now.Outcome == lock.Released && exit != 0:
		return lock.ClassifyUnlock(exit, text)
	case now.Outcome == lock.Released: // the command reports success, but the same ID still holds the lock
		return lock.Unlock{Outcome: lock.Unsupported}, true
	case now.Outcome == lock.AlreadyUnlocked && exit == 0:
		return lock.Unlock{Outcome: lock.Released}, true
	}
	return *now, true
}
