//go:build linux && !portable

package runtime

import (
	"errors"
	"fmt"
	"io"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/internal/proc"
)

// useTerraformExec is true where terraform-exec gives its child a process group that the runner can
// find and kill.
const useTerraformExec = true

// processes returns the IDs of all processes.
func processes() []int { return proc.All() }

func becomeSubreaper() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// adopts reports whether orphaned descendants become children of this process.
func adopts() bool {
	var subreaper int32
	err := unix.Prctl(unix.PR_GET_CHILD_SUBREAPER, uintptr(unsafe.Pointer(&subreaper)), 0, 0, 0)
	return err == nil && subreaper != 0 || os.Getpid() == 1
}

// hasEndedChild reports whether a child has ended. It asks the kernel, which is much cheaper than
// reading all of /proc.
func hasEndedChild() bool {
	var info unix.Siginfo
	err := unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return err == nil && info.Signo != 0
}

// hasChildren reports whether the process has children. It asks the kernel, which is much cheaper
// than reading all of /proc.
func hasChildren() bool {
	err := unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil)
	return !errors.Is(err, unix.ECHILD)
}

// unbreakable replaces the writing end of a pipe with one that is also open for reading. The pipe then still has a
// reader if the runner dies, so the child gets no SIGPIPE. If the system does not support that, it returns w.
func unbreakable(w *os.File) *os.File {
	fd, err := unix.Open(fmt.Sprintf("/proc/self/fd/%d", w.Fd()), unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return w
	}
	w.Close()
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, keptOutput)
	return os.NewFile(uintptr(fd), "|1")
}

// resize sets how many bytes a pipe holds.
func resize(pipe *os.File, size int) {
	control(pipe, func(fd uintptr) { _, _ = unix.FcntlInt(fd, unix.F_SETPIPE_SZ, size) })
}

// peek returns what a pipe holds, and leaves it there.
func peek(pipe *os.File) []byte {
	r, w, _ := os.Pipe()
	defer r.Close()
	control(pipe, func(fd uintptr) { _, _ = unix.Tee(int(fd), int(w.Fd()), readSize, unix.SPLICE_F_NONBLOCK) })
	w.Close()
	data, _ := io.ReadAll(r)
	return data
}

// control avoids Fd, after which Close may not end a read.
func control(file *os.File, f func(fd uintptr)) {
	if raw, err := file.SyscallConn(); err == nil {
		_ = raw.Control(f)
	}
}

// kill kills the process, unless its PID belongs to another one by now.
func (h Holder) kill(file string) bool {
	fd, err := unix.PidfdOpen(h.PID, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	return hasOpen(h.PID, file) && newHolder(h.PID) == h && unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0) == nil
}
