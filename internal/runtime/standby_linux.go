//go:build linux && !portable

package runtime

import (
	"io"
	"os"
	"os/exec"
	"syscall"
)

// The standby is a second process of this program. It reads a child's output in the runner's place once the runner has
// been killed. Without it, a child with a small pipe would block before it has saved its state and released its lock.
const standbyName = "captf-standby"

// An image may have no other program that could do this. It is not left to main, so that tests have a standby too.
func init() {
	if len(os.Args) == 1 && os.Args[0] == standbyName {
		_, _ = io.Copy(io.Discard, os.Stdin) // only the runner holds the other end
		_, _ = io.Copy(io.Discard, os.NewFile(3, "output"))
		os.Exit(0)
	}
}

// startStandby starts a standby for the reading end of a pipe. Call end after the child has ended.
func startStandby(output *os.File) (end func(), err error) {
	if os.Getpid() == 1 { // no process outlives this one
		return func() {}, nil
	}
	shared, err := duplicate(output)
	if err != nil {
		return nil, err
	}
	defer shared.Close()
	cmd := &exec.Cmd{
		Path: "/proc/self/exe", Args: []string{standbyName}, Env: []string{}, Dir: "/", ExtraFiles: []*os.File{shared},
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true},
	}
	if _, err := cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}, nil
}
