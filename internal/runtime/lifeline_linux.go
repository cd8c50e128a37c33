//go:build linux && !portable

package runtime

import (
	"os"
	"os/exec"
	"syscall"

	"github.com/captf/captf-runner/internal/proc"
)

// lifeline makes the kernel send a child one SIGINT if the runner is killed, so that the child
// saves its state and releases its lock. It also sends SIGCONT to the child's group, which may be paused.
//
// PR_SET_PDEATHSIG is no alternative: it can send the signal several times, once for each thread of
// a dying parent that the child is handed on to, and after a second SIGINT a runtime abandons what
// is in flight.
type lifeline []signalPipe

// signalPipe is a pipe of which only the runner holds the writing end. The child inherits the reading
// end, which is set up to raise the signal when the last writer is gone; it never reads from it.
type signalPipe struct {
	child, runner *os.File
	signal        syscall.Signal
}

func newLifeline(cmd *exec.Cmd) (lifeline, error) {
	var l lifeline
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGCONT} {
		child, runner, err := os.Pipe()
		if err != nil {
			l.close()
			return nil, err
		}
		l = append(l, signalPipe{child, runner, signal})
		cmd.ExtraFiles = append(cmd.ExtraFiles, child)
	}
	return l, nil
}

// tie makes the started child the receiver of the signals. On a system that does not support this, a
// child whose runner was killed continues to its regular end. So does a child whose runner is killed
// in the millisecond between the start and this call, unless the end of a pod takes the child with it.
func (l lifeline) tie(pid int, _ *pipes) {
	for _, p := range l {
		owner := pid
		if p.signal == syscall.SIGCONT {
			owner = -pid
		}
		proc.SignalAtEnd(p.child.Fd(), owner, p.signal)
	}
}

// close closes the pipes. Call it after the child has ended.
func (l lifeline) close() {
	for _, p := range l {
		p.child.Close()
		p.runner.Close()
	}
}
