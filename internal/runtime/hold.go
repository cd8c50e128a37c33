package runtime

import (
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

// Hold keeps a runtime from printing until it returns. A runtime prints the start of a change before it calls the
// provider, so no change begins meanwhile. It is called before the first line of standard output, and after each.
//
// It has to return once lifted is closed. It may call kill, which ends a runtime that is known to be held, and reports
// whether it has. A SIGINT would not do, since the changes that are waiting to be printed would still begin.
type Hold func(lifted <-chan struct{}, kill func() bool)

// catchUpTime is how long a runtime gets to print what a hold has kept back, before it is asked to stop. It would
// otherwise take a provisioner for interrupted whose end it has not printed yet.
const catchUpTime = 500 * time.Millisecond

// gate calls the [Hold] of one process, if it has any.
type gate struct {
	hold      Hold
	cmd       *exec.Cmd
	isHolding atomic.Bool
	ended     chan struct{} // closed once the process has ended
	lifted    chan struct{}
	lifting   sync.Once
}

func (g *gate) wait() {
	g.isHolding.Store(true)
	defer g.isHolding.Store(false)
	g.hold(g.lifted, g.kill)
}

// kill spares a wrapper, which may pass on the output late, so that its runtime is in the middle of a change. It returns
// once the process has ended, since room in the pipe would let one more line through.
func (g *gate) kill() bool {
	select {
	case <-g.ended: // it has already ended for another reason, which must remain the reported cause
		return false
	default:
	}
	pid := g.cmd.Process.Pid
	if isWrapper(pid) || syscall.Kill(-pid, syscall.SIGKILL) != nil {
		return false
	}
	<-g.ended
	return true
}

// isWrapper reports whether a process is a script, or has started anything but providers. Its name does not help,
// because in an image both tofu and terraform are named /captf/runtime.
func isWrapper(pid int) bool {
	isOther := func(child int) bool { return !proc.IsPlugin(child) }
	return proc.IsInterpreter(pid) || slices.ContainsFunc(childrenOf(pid), isOther)
}

// lift ends this hold and all later ones, and reports whether the process was being held.
func (g *gate) lift() (wasHolding bool) {
	wasHolding = g.isHolding.Load()
	g.lifting.Do(func() { close(g.lifted) })
	return wasHolding
}
