//go:build !linux || portable

package runtime

import (
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// lifeline sends a child one SIGINT if the runner is killed, so that the child saves its state, and
// SIGCONT, because the child may be paused.
//
// It is a pipe of which only the runner holds the writing end, and a shell that waits for its end.
type lifeline struct{ watcher, runner *os.File }

// watch is the shell script of the lifeline. It waits for the end of the pipe, signals the child, and then reads the
// child's output in place of the dead runner. The output pipes are non-blocking, so cat fails whenever one is empty,
// and is repeated.
const watch = `read -r _; kill -INT "$0"; kill -CONT 0
drain() { while /bin/cat; [ $? = 1 ]; do /bin/sleep 0.1; done; }
drain <&3 & drain <&4`

func newLifeline(*exec.Cmd) (l lifeline, err error) {
	l.watcher, l.runner, err = os.Pipe()
	return l, err
}

// tie starts the watching shell in the child's process group. The shell is thus killed and reaped with that group, and
// the child's PID cannot be reused while the shell lives. If the start fails, as when the child has already ended,
// there is no lifeline.
func (l lifeline) tie(pid int, out *pipes) {
	shell := exec.Command("/bin/sh", "-c", watch, strconv.Itoa(pid))
	shell.Stdin, shell.SysProcAttr = l.watcher, &syscall.SysProcAttr{Setpgid: true, Pgid: pid}
	for _, r := range out.readers {
		shared, err := duplicate(r)
		if err != nil {
			return
		}
		defer shared.Close()
		shell.ExtraFiles = append(shell.ExtraFiles, shared)
	}
	if shell.Start() == nil {
		_ = shell.Process.Release()
	}
}

// close closes the pipe. Call it after the child's group has ended.
func (l lifeline) close() {
	l.watcher.Close()
	l.runner.Close()
}
