//go:build !portable

package runtime

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestRunnerKilledDuringThePause(t *testing.T) {
	if dir := os.Getenv(asRunner); dir != "" {
		stop := NewStop(time.Minute)
		go func() {
			awaitText(t, filepath.Join(dir, "runtime"), "\n")
			stop.Request(context.Canceled)
		}()
		// The provider starts no processes: a shell that is paused within a vfork never shows as stopped.
		p := shell(`mkfifo calls; exec 9<>calls; trap 'echo >&9' INT; read -r _ <&9 & echo $! >provider; echo $$ >runtime
			until wait; do :; done; echo saved >log`)
		p.Dir = dir
		p.Writing = func() bool { return true }
		_, err := p.Run(t.Context(), stop)
		t.Fatalf("the runner outlived its child: %v", err)
	}
	// The kernel itself wakes a paused process only if its new parent is in another session.
	if !adopts() {
		if err := becomeSubreaper(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0) })
	}
	for _, paused := range []string{"runtime", "provider"} {
		dir := t.TempDir()
		runner := exec.Command(os.Args[0], "-test.run=^TestRunnerKilledDuringThePause$")
		runner.Env = append(os.Environ(), asRunner+"="+dir)
		if err := runner.Start(); err != nil {
			t.Fatal(err)
		}
		awaitText(t, filepath.Join(dir, "runtime"), "\n")
		group := pidIn(t, filepath.Join(dir, "runtime"))
		t.Cleanup(func() { endGroup(group) })
		awaitText(t, procFile(pidIn(t, filepath.Join(dir, paused)), "status"), "(stopped)")
		_ = runner.Process.Kill()
		_ = runner.Wait()
		awaitText(t, filepath.Join(dir, "log"), "saved")
	}
}

func TestStopDoesNotWakeWhatSomebodyElseHasPaused(t *testing.T) {
	p := shell(`echo $$ >runtime; kill -STOP $$`)
	p.Dir = t.TempDir()
	p.Writing = func() bool {
		file := filepath.Join(p.Dir, "runtime")
		awaitText(t, file, "\n")
		awaitText(t, procFile(pidIn(t, file), "status"), "(stopped)")
		return true
	}
	stop := NewStop(2 * time.Second)
	stop.Request(context.Canceled)
	if exit, err := p.Run(t.Context(), stop); err != nil || !exit.Killed {
		t.Errorf("want that only SIGKILL ends it: %+v, %v", exit, err)
	}
}

func TestOnlyTheNamedProviderOfTheRuntimeIsKilled(t *testing.T) {
	start := func(program string, group int, env ...string) *exec.Cmd {
		cmd := &exec.Cmd{Args: []string{program, "600"}, Env: env}
		startInGroup(t, cmd, group)
		return cmd
	}
	// With a real provider's name, a fault in the code would kill other people's processes.
	name := "madeup" + strconv.Itoa(os.Getpid())
	program := "/providers/terraform-provider-" + name + "_v6.46.0_x5"
	leader := start("tofu", 0, "A=b")
	group := leader.Process.Pid
	all := map[string]*exec.Cmd{
		"the provider":       start(program, group, pluginCookie),
		"its alias":          start("terraform-provider-"+name, group, pluginCookie),
		"another provider":   start("terraform-provider-"+name+"cc_v1", group, pluginCookie),
		"a provider's child": start(name, group, pluginCookie),
		"no plugin":          start(program, group, "A=b"),
		"another runtime's":  start(program, 0, pluginCookie),
		"the runtime":        leader,
	}
	if killPlugins(group, name+"x") || !killPlugins(group, name) {
		t.Error("it reports the wrong provider as killed")
	}
	for role, cmd := range all {
		_ = cmd.Process.Signal(syscall.SIGTERM) // after the kill, so it ends only the survivors
		_ = cmd.Wait()
		killed := exitOf(cmd.ProcessState, Exit{}).Signal == syscall.SIGKILL
		if killed != (role == "the provider" || role == "its alias") {
			t.Errorf("%s: %s", role, cmd.ProcessState)
		}
	}
}

const pluginCookie = "TF_PLUGIN_MAGIC_COOKIE="
