//go:build !portable

package runtime

import (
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

// A provider that still runs when the runtime is stopped may cancel an update, and a kill would hide that.
func TestProvidersAreKilledOnlyIfAllHavePaused(t *testing.T) {
	for name, blocked := range map[string]bool{"paused": false, "still running": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			leader := &exec.Cmd{Args: []string{"tofu", "600"}, Env: []string{"A=b"}}
			startInGroup(t, leader, 0)
			provider := &exec.Cmd{Args: []string{"terraform-provider-madeup", "600"}, Env: []string{pluginCookie}}
			if blocked {
				startBlocked(t, provider, leader.Process.Pid)
			} else {
				startInGroup(t, provider, leader.Process.Pid)
			}

			mayKill := false
			p := process{EndingPause: func(killProvider) { mayKill = true }}
			p.interruptBetweenRequests(leader.Process, nil, 6*time.Second)
			if mayKill == blocked {
				t.Errorf("the providers may be killed: %t", mayKill)
			}
		})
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

// startBlocked starts a command as the provider of init.
func startBlocked(t *testing.T, cmd *exec.Cmd, group int) {
	t.Helper()
	cmd.Path = os.Args[0]
	cmd.Env = append([]string{asBlockedProvider}, cmd.Env...)
	if _, err := cmd.StdinPipe(); err != nil { // Wait closes it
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
}
