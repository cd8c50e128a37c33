//go:build !portable

package runtime

import (
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

const asBlockedProvider = "AS_BLOCKED_PROVIDER=1"

// init makes this program a provider whose main thread cannot act on a SIGSTOP, as on a machine without a free
// processor. That thread waits in a vfork, whose child prints a byte, and ends with its input.
func init() {
	if env := os.Environ(); len(env) == 0 || env[0] != asBlockedProvider {
		return
	}
	var b byte
	pid, _, _ := syscall.RawSyscall(syscall.SYS_CLONE, syscall.CLONE_VFORK|uintptr(syscall.SIGCHLD), 0, 0)
	if pid == 0 {
		_, _, _ = syscall.RawSyscall(syscall.SYS_SETPGID, 0, 0, 0)
		_, _, _ = syscall.RawSyscall(syscall.SYS_WRITE, 1, uintptr(unsafe.Pointer(&b)), 1)
		_, _, _ = syscall.RawSyscall(syscall.SYS_READ, 0, uintptr(unsafe.Pointer(&b)), 1)
	}
	_, _, _ = syscall.RawSyscall(syscall.SYS_EXIT_GROUP, 0, 0, 0)
}

func TestPauseIsAwaitedUntilEveryProviderHasActedOnIt(t *testing.T) {
	t.Parallel()
	quick := &exec.Cmd{Args: []string{"terraform-provider-quick", "600"}, Env: []string{pluginCookie}}
	startInGroup(t, quick, 0)
	group := quick.Process.Pid
	blocked := &exec.Cmd{Args: []string{"terraform-provider-blocked"}, Env: []string{pluginCookie}}
	input := startBlocked(t, blocked, group)
	if err := syscall.Kill(-group, syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}

	awaitPause(group, time.Millisecond) // a provider cannot hold up a stop for longer than the limit
	paused := make(chan struct{})
	go func() {
		awaitPause(group, time.Minute)
		close(paused)
	}()
	select {
	case <-paused:
		t.Fatal("the wait has ended while a provider was running")
	case <-time.After(200 * time.Millisecond):
	}
	_ = input.Close()
	<-paused
	if !statOf(blocked.Process.Pid).paused {
		t.Error("the provider is still running")
	}
}

// startInGroup starts a command, by default sleep, in a process group. The group 0 is a new one.
func startInGroup(t *testing.T, cmd *exec.Cmd, group int) {
	t.Helper()
	if cmd.Path == "" {
		cmd.Path = exec.Command("sleep").Path
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: group}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	awaitText(t, procFile(cmd.Process.Pid, "environ"), cmd.Env[0])
}

// startBlocked starts a command as the provider of init, and returns its input.
func startBlocked(t *testing.T, cmd *exec.Cmd, group int) io.Closer {
	t.Helper()
	cmd.Path = os.Args[0]
	cmd.Env = append([]string{asBlockedProvider}, cmd.Env...)
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	startInGroup(t, cmd, group)
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return input
}
