//go:build integration

package signal

import (
	"context"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// send stops a run in a way that must reach the runner's child as a single SIGINT.
type send func(t *testing.T, l *harness.Live)

func one(s syscall.Signal) send { return func(t *testing.T, l *harness.Live) { l.Signal(t, s) } }

// volley sends 20 signals in one second.
func volley(t *testing.T, l *harness.Live) {
	for i := range 20 {
		l.Signal(t, []syscall.Signal{syscall.SIGTERM, syscall.SIGINT}[i%2])
		time.Sleep(50 * time.Millisecond)
	}
}

// TestSignalDrains sends each kind of signal while a provider is working that finishes what it has
// begun. The child must get exactly one SIGINT, save its state and release its lock, and the runner
// must end after it.
func TestSignalDrains(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]send{
		"SIGTERM": one(syscall.SIGTERM), "SIGINT": one(syscall.SIGINT), "SIGHUP": one(syscall.SIGHUP), "20 signals in a second": volley,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.NewStatesrv)
				f.Slow(t, "2500ms", true)
				l := f.Start(t, "apply")
				l.Says(t, harness.CreatingFirst)
				send(t, l)
				wantDrained(t, f, l.Finish(t))
			})
		})
	}
}

// TestSignalLongDrain has a provider that needs longer than tools usually wait for a child after an
// interrupt: the runner must wait as long as its budget allows.
func TestSignalLongDrain(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "65s", true)
		l := f.Start(t, "apply", "--stop-timeout", "150s")
		l.Says(t, harness.CreatingFirst)
		l.Signal(t, syscall.SIGTERM)
		wantDrained(t, f, l.Finish(t))
	})
}

// TestSignalFromTerminal presses Ctrl-C in a terminal, so that the kernel sends SIGINT to the whole
// foreground process group. The child must not get it twice, from the kernel and from the runner.
func TestSignalFromTerminal(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "2500ms", true)
		keyboard, screen := openTerminal(t)
		cmd := f.Command(context.Background(), "apply")
		cmd.Stdin = screen
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
		l := f.StartCommand(t, cmd)
		l.Says(t, harness.CreatingFirst)
		// Two signals at the same time would merge into one, so the runner, which could send a
		// second one, has to be late.
		l.Stopped(t, func() {
			if _, err := keyboard.WriteString("\x03"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(300 * time.Millisecond)
		})
		wantDrained(t, f, l.Finish(t))
	})
}

// openTerminal opens a pseudo terminal. What is written to keyboard is typed at screen.
func openTerminal(t *testing.T) (keyboard, screen *os.File) {
	t.Helper()
	keyboard, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { keyboard.Close() })
	fd := int(keyboard.Fd())
	if err := unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(fd, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	screen, err = os.OpenFile("/dev/pts/"+strconv.Itoa(number), os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { screen.Close() })
	return keyboard, screen
}

// TestSignalIsObeyed has a provider that stops when it is asked to: the file that it was about to
// create must not exist, and the rest must be saved.
func TestSignalIsObeyed(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		reached, _ := f.Hold(t, "before-create-second")
		l := f.Start(t, "apply")
		// The runtime announces a resource before it calls the provider, which forgets a request to
		// stop that arrives before the call.
		reached(l)
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "apply")
		f.WantState(t, "probe_file.first")
		harness.WantFree(t, f, o)
		harness.WantInFlight(t, o)
		lines := strings.Split(strings.TrimSpace(o.Stderr), "\n")
		if last := lines[len(lines)-1]; !strings.Contains(last, "the state is saved, with every change that has finished: 1 added") {
			t.Errorf("the log ends with %q", last)
		}
	})
}

// TestSignalAndProviderError has a provider fail after the signal, in words that do not name a
// cancellation. The step must count as interrupted, and still show the error.
func TestSignalAndProviderError(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Write(t, "slow_override.tf", "resource \"probe_file\" \"first\" {\n  delay = \"2s\"\n  stubborn = true\n  fail = \"create\"\n  fail_text = \"no capacity\"\n}\n")
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "apply")
		harness.CheckText(t, o.Result.Error.Tail, []string{"no capacity"})
		harness.WantFree(t, f, o)
	})
}

// deaf returns a stub that ignores the signal in one step, and then does that step with the real runtime.
func deaf(step string) string {
	return `[ "$1" = ` + step + ` ] || exec "$REAL" "$@"
trap '' INT
echo deaf
sleep 1
"$REAL" "$@"
`
}

// TestSignalBeforeSuccess has a step succeed after the signal: no other step may follow. If it was
// the last step, the run must count as a success.
func TestSignalBeforeSuccess(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Stub(t, deaf("plan"))
		l := f.Start(t, "apply", "--guard-deletes")
		l.Says(t, "deaf")
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "show-json")
		if got := o.Steps(); got != "init plan" {
			t.Errorf("steps %q, want none after the plan", got)
		}
		f.WantState(t)

		f.Runtime = runtime
		f.Stub(t, deaf("apply"))
		l = f.Start(t, "apply")
		l.Says(t, "deaf")
		l.Signal(t, syscall.SIGTERM)
		if o := l.Finish(t); o.Code != 0 || o.Result.Error != nil || o.Result.Changes == nil || o.Result.Changes.Add != 2 {
			t.Errorf("exit %d; want the success of the last step\n%s", o.Code, o)
		}
		f.WantState(t, harness.Both...)
	})
}

// TestSignalAndSecondRun has a second pod start during the grace period of the first one: it must
// be locked out, and what the first one saves must survive.
func TestSignalAndSecondRun(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "10s", true)
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		l.Signal(t, syscall.SIGTERM)
		second := f.Command(context.Background(), "destroy", "--lock-timeout", "0", "--workdir", f.Dir+"/work2", "--result", f.Dir+"/second.json")
		if err := second.Run(); second.ProcessState.ExitCode() != result.ExitRetry {
			t.Errorf("the second run ended with %v, want exit %d", err, result.ExitRetry)
		}
		var o harness.Outcome
		o.Read(t, f.Dir+"/second.json")
		if o.Result == nil || o.Result.Error == nil || o.Result.Error.Reason != result.ReasonLocked {
			t.Errorf("the second run was not locked out: %s", o.Raw)
		}
		wantDrained(t, f, l.Finish(t))
	})
}
