package harness

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/transcript"
	"github.com/captf/captf-runner/runner/result"
)

// Live is a run in progress, which a test can watch, signal or kill.
type Live struct {
	F              *Fixture
	Cmd            *exec.Cmd
	Stdout, Stderr *transcript.Transcript
	began          time.Time
	Signalled      time.Time // when the first signal was sent
	Ended          chan struct{}
}

// Start starts a run. However the test ends, no process of the run is left.
func (f *Fixture) Start(t *testing.T, op string, flags ...string) *Live {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), f.Timeout)
	t.Cleanup(cancel)
	return f.StartCommand(t, f.Command(ctx, op, flags...))
}

// StartCommand is like [Fixture.Start], for a command that the test has prepared. It records the command's output only
// if cmd.Stdout or cmd.Stderr is not set.
func (f *Fixture) StartCommand(t *testing.T, cmd *exec.Cmd) *Live {
	t.Helper()
	_ = os.Remove(f.resultFile())
	l := &Live{F: f, Cmd: cmd, Stdout: &transcript.Transcript{}, Stderr: &transcript.Transcript{}, began: time.Now(), Ended: make(chan struct{})}
	if cmd.Stdout == nil {
		cmd.Stdout = l.Stdout
	}
	if cmd.Stderr == nil {
		cmd.Stderr = l.Stderr
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = cmd.Wait() // ProcessState has the exit code
		close(l.Ended)
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-l.Ended
		for _, p := range ProcessesIn(f.Dir) {
			_ = syscall.Kill(p.PID, syscall.SIGKILL)
		}
	})
	return l
}

func (f *Fixture) resultFile() string { return filepath.Join(f.Dir, "result.json") }

// patience limits every wait for something that must happen, even on a busy machine.
const patience = time.Minute

// Until polls a condition until it holds, and fails the test after a minute. It polls less often if the condition is
// slow to check, as a request to an API server is.
func Until(t *testing.T, what string, condition func() bool) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for {
		asked := time.Now()
		if condition() {
			return
		}
		if asked.After(deadline) {
			t.Fatalf("after %s still not: %s", patience, what)
		}
		time.Sleep(min(10*time.Millisecond+20*time.Since(asked), 100*time.Millisecond))
	}
}

// Await waits for a condition. If the run ends before, the test fails.
func (l *Live) Await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	Until(t, what, func() bool { return l.holds(t, what, condition) })
}

// holds returns the condition, and fails the test if the run has ended without it.
func (l *Live) holds(t *testing.T, what string, condition func() bool) bool {
	t.Helper()
	select {
	case <-l.Ended:
		if !condition() {
			t.Fatalf("the run ended before: %s\n%s", what, l.Outcome(t))
		}
	default:
	}
	return condition()
}

// AwaitLong is like [Live.Await], but waits as long as the run lasts instead of one minute. A real provider starts
// slowly on a busy machine.
func (l *Live) AwaitLong(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for !l.holds(t, what, condition) {
		time.Sleep(100 * time.Millisecond)
	}
}

// Says waits until the run has printed a text.
func (l *Live) Says(t *testing.T, text string) {
	t.Helper()
	l.Await(t, "it prints "+text, func() bool { return strings.Contains(l.Stdout.String()+l.Stderr.String(), text) })
}

// Signal sends the runner a signal.
func (l *Live) Signal(t *testing.T, s syscall.Signal) {
	t.Helper()
	if l.Signalled.IsZero() {
		l.Signalled = time.Now()
	}
	if err := l.Cmd.Process.Signal(s); err != nil {
		t.Fatalf("send %s to the runner: %v", s, err)
	}
}

// Stopped suspends the runner with SIGSTOP, calls do, and resumes it. The runner's children keep running.
func (l *Live) Stopped(t *testing.T, do func()) {
	t.Helper()
	for _, s := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGCONT} {
		if err := l.Cmd.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
		if s == syscall.SIGSTOP {
			do()
		}
	}
}

// Finish waits for the end of the run, and checks that no process of it is left.
func (l *Live) Finish(t *testing.T) Outcome {
	t.Helper()
	select {
	case <-l.Ended:
	case <-time.After(l.F.Timeout):
		t.Fatalf("the run hangs\n%s%s", l.Stdout, l.Stderr)
	}
	left := ProcessesIn(l.F.Dir)
	o := l.Outcome(t)
	if len(left) > 0 {
		t.Errorf("the runner has ended, and left %v\n%s", left, o)
	}
	return o
}

// Outcome returns what is known about the run so far.
func (l *Live) Outcome(t *testing.T) Outcome {
	t.Helper()
	o := Outcome{Code: -1, Stdout: l.Stdout.String(), Stderr: l.Stderr.String(), Took: time.Since(l.began)}
	select {
	case <-l.Ended:
		o.Code = l.Cmd.ProcessState.ExitCode()
	default:
	}
	o.Read(t, l.F.resultFile())
	return o
}

// Partial returns the result that the run has written so far, nil if there is none.
func (l *Live) Partial() *result.Result {
	data, _ := os.ReadFile(l.F.resultFile()) // without a whole result, Decode gives nil
	r, _ := result.Decode(data)
	return r
}

// Child waits for the runner's only child that runs this step.
func (l *Live) Child(t *testing.T, step string) Process {
	t.Helper()
	var found []Process
	l.Await(t, "a child does "+step, func() bool {
		found = slices.DeleteFunc(ChildrenOf(l.Cmd.Process.Pid), func(p Process) bool { return !strings.Contains(p.command, " "+step+" ") })
		return len(found) == 1
	})
	return found[0]
}

// KillProviders kills the providers of an apply, and leaves the runtime alive.
func (l *Live) KillProviders(t *testing.T) {
	t.Helper()
	for _, p := range ChildrenOf(l.Child(t, "apply").PID) {
		p.Kill(t)
	}
}

// PollingStep is how late a runtime may notice that a lock is free.
const PollingStep = 16 * time.Second

// StopBudget is the --stop-timeout for runs that a test makes hang. The runner sends Terraform its last signal when a
// quarter of this time is left.
const StopBudget = 8 * time.Second

// KillPod kills the run and everything that it has started, as the end of a pod does.
func (l *Live) KillPod(t *testing.T) {
	t.Helper()
	Until(t, "every process of the run is gone", func() bool {
		left := ProcessesIn(l.F.Dir)
		for _, p := range left { // Stop all processes first, so that none can react to the death of another.
			_ = syscall.Kill(p.PID, syscall.SIGSTOP)
		}
		for _, p := range left {
			KillTree(p.PID)
		}
		return len(left) == 0
	})
	<-l.Ended
}
