//go:build linux && !portable

package runtime

import (
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"
)

// lifeline makes the kernel send a child one SIGINT if the runner is killed, so that the child
// saves its state and releases its lock.
//
// It is a pipe of which only the runner holds the writing end. The child inherits the reading end,
// which is set up to raise the signal when the last writer is gone; it never reads from it.
// PR_SET_PDEATHSIG is no alternative: it can send the signal several times, once for each thread of
// a dying parent that the child is handed on to, and after a second SIGINT a runtime abandons what
// is in flight.
type lifeline struct{ child, runner *os.File }

func newLifeline(cmd *exec.Cmd) (l lifeline, err error) {
	l.child, l.runner, err = os.Pipe()
	cmd.ExtraFiles = append(cmd.ExtraFiles, l.child)
	return l, err
}

// tie makes the started child the receiver of the signal. On a system that does not support this, a
// child whose runner was killed continues to its regular end. So does a child whose runner is killed
// in the millisecond between the start and this call, unless the end of a pod takes the child with it.
func (l lifeline) tie(pid int, _ *pipes) {
	fd := l.child.Fd()
	flags, err := unix.FcntlInt(fd, unix.F_GETFL, 0)
	if err != nil {
		return
	}
	_, _ = unix.FcntlInt(fd, unix.F_SETOWN, pid)
	_, _ = unix.FcntlInt(fd, unix.F_SETSIG, int(syscall.SIGINT))
	_, _ = unix.FcntlInt(fd, unix.F_SETFL, flags|unix.O_ASYNC)
}

// close closes the pipe. Call it after the child has ended.
func (l lifeline) close() {
	l.child.Close()
	l.runner.Close()
}
