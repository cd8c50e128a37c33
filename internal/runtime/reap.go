package runtime

import (
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// endTimeout limits the wait for killed processes. Only one that hangs in the kernel takes longer.
const endTimeout = 5 * time.Second

// Adopt makes the runner the parent of its orphaned descendants, as PID 1 is, so that it can end
// and reap all of them. It does nothing on other systems than Linux.
func Adopt() error { return becomeSubreaper() }

// endGroup kills what is left of a child's process group after the child was reaped, and reaps the
// processes that the runner has adopted. It reports whether the whole group is gone.
func endGroup(pgid int) (gone bool) {
	deadline := time.Now().Add(endTimeout)
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		if errors.Is(unix.Kill(-pgid, unix.SIGKILL), unix.ESRCH) {
			return true
		}
		for {
			// By group, never by -1: other children are waited for elsewhere.
			if pid, err := unix.Wait4(-pgid, nil, unix.WNOHANG, nil); err != nil || pid <= 0 {
				break
			}
		}
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(pause)
	}
}

// reapEvery is how often the runner reaps orphans that have ended.
const reapEvery = 500 * time.Millisecond

// reapWhile reaps orphans in the background until the child itself has ended. The returned function
// waits until that is over. It must be called before another child is started, which would
// otherwise be reaped too.
func reapWhile(ended <-chan struct{}, child int) (wait func()) {
	if !adopts() {
		return func() {}
	}
	var reaping sync.WaitGroup
	reaping.Go(func() {
		tick := time.NewTicker(reapEvery)
		defer tick.Stop()
		for {
			select {
			case <-ended:
				return
			case <-tick.C:
				reapOrphans(child)
			}
		}
	})
	return reaping.Wait
}

// reapOrphans reaps the children that have ended, except for the given one.
func reapOrphans(child int) {
	if !hasEndedChild() {
		return
	}
	for _, pid := range childrenOf(os.Getpid()) {
		if pid != child {
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil)
		}
	}
}

// killChildren kills the process groups of all children. Use it only if the command that does not
// end is the only child.
func killChildren() {
	for _, pid := range childrenOf(os.Getpid()) {
		_ = unix.Kill(-pid, unix.SIGKILL)
	}
}

// EndDescendants kills and reaps all descendants of the process, whatever session or group they are
// in. Call it at the very end of a run, when no command is running.
func EndDescendants() {
	deadline := time.Now().Add(endTimeout)
	for hasChildren() && time.Now().Before(deadline) {
		for _, pid := range childrenOf(os.Getpid()) {
			_ = unix.Kill(pid, unix.SIGKILL) // its children become ours and follow in the next round
			_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil)
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// childrenOf returns the direct children of a process.
func childrenOf(pid int) []int {
	return slices.DeleteFunc(processes(), func(p int) bool { return statOf(p).parent != pid })
}
