//go:build integration

package local

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// Two runs in one working directory would delete each other's files, so the second one must be
// refused before it touches anything. A dry run only looks, so it may work at the same time.
func TestWorkdirInUse(t *testing.T) {
	f := harness.New(t, tools.Runtimes(t)[0], nil)
	gate := gated(t, f)

	on := []string{"--backend-config", "address=http://127.0.0.1:9/states/x"}
	first := f.Start(t, "apply", append(on, "--result", filepath.Join(f.Dir, "first.json"))...)
	gate.entered(t)

	second := f.Must(t, 2, "apply", on...)
	for _, want := range []string{"another run is working in it", filepath.Join(f.Dir, "work"), "--workdir"} {
		if !strings.Contains(second.Stderr, want) {
			t.Errorf("the error lacks %q\n%s", want, second)
		}
	}
	if dry := f.Run(t, "apply", append(on, "--dry-run")...); dry.Code != 0 || !strings.Contains(dry.Stdout, " init ") {
		t.Errorf("a dry run beside a run: exit %d\n%s", dry.Code, dry)
	}

	gate.open(t)
	<-first.Ended // the stub fails
	if third := f.Run(t, "apply", on...); third.Code == 2 {
		t.Errorf("the directory is still in use after the run that had it\n%s", third)
	}
}

func TestSecondLocalRunWorksBeside(t *testing.T) {
	f := harness.New(t, tools.Runtimes(t)[0], harness.Backends["local"])
	real := f.Runtime.Path
	gate := gated(t, f)
	first := f.Start(t, "plan", "--result", filepath.Join(f.Dir, "first.json"))
	gate.entered(t)

	f.Runtime.Path = real
	f.Must(t, 0, "apply")
	gate.open(t)
	<-first.Ended
	if left, _ := filepath.Glob(filepath.Join(f.Dir, "work~*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// A provider creates a socket below TMPDIR, whose path can have at most 107 bytes. A deep working
// directory must work all the same.
func TestDeepWorkdir(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		f.Must(t, 0, "apply", "--workdir", filepath.Join(f.Dir, strings.Repeat("deep/", 20)))
	})
}

// gate is a stub runtime that says when it was started, and fails once the gate is open.
type gate struct{ in, out string }

func gated(t *testing.T, f *harness.Fixture) gate {
	t.Helper()
	dir := t.TempDir()
	g := gate{in: filepath.Join(dir, "in"), out: filepath.Join(dir, "out")}
	if err := syscall.Mkfifo(g.out, 0o600); err != nil {
		t.Fatal(err)
	}
	f.Stub(t, "[ -e '"+g.in+"' ] && exit 1\n: >'"+g.in+"'\nread line <'"+g.out+"'\nexit 1\n")
	return g
}

func (g gate) entered(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(g.in); err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("the runtime was not started")
		}
	}
}

func (g gate) open(t *testing.T) {
	t.Helper()
	if err := os.WriteFile(g.out, []byte("go\n"), 0); err != nil {
		t.Fatal(err)
	}
}

// TestLocalRunBesideKilled kills a local runner while another one is working. Once its child has
// ended, the next run must take over what it left: its state and its lock.
func TestLocalRunBesideKilled(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.Backends["local"])
		real := f.Runtime.Path
		gate := gated(t, f)
		first := f.Start(t, "plan", "--result", filepath.Join(f.Dir, "first.json"))
		gate.entered(t)

		f.Runtime.Path = real
		f.Slow(t, "3s", false)
		l := f.Start(t, "apply", defaultResult)
		l.Says(t, harness.CreatingFirst)
		awaitJournal(t, f, l)
		l.Signal(t, syscall.SIGKILL)
		gate.open(t)
		<-first.Ended

		mustTakeOver(t, f)
		if left, _ := filepath.Glob(filepath.Join(f.Dir, "work~*")); len(left) > 0 {
			t.Errorf("left behind: %q", left)
		}
	})
}

// TestLocalRunTellsOfEarlier kills a local run, and everything that belongs to it, while it creates
// a file. Each later run must name that file until the journal no longer does.
func TestLocalRunTellsOfEarlier(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.Backends["local"])
		killAll(t, startMaking(t, f))
		f.Slow(t, "0s", false)
		for _, op := range []string{"plan", "plan", "apply"} {
			o := resultOf(t, f, f.Run(t, op, defaultResult))
			if asks := o.Code == result.ExitPerson; asks != (op == "apply") || !strings.Contains(o.Stdout, "an earlier run may have left") || !strings.Contains(o.Stdout, "probe_file.first (create") {
				t.Errorf("%s after the kill: exit %d, or it does not tell of the file\n%s", op, o.Code, o)
			}
			harness.WantInFlight(t, o, "probe_file.first")
		}
		if err := os.Remove(filepath.Join(f.Dir, ".captf", "config.journal")); err != nil {
			t.Fatal(err)
		}
		o := resultOf(t, f, f.Run(t, "apply", defaultResult))
		harness.WantInFlight(t, o)
	})
}

// startMaking starts a local run that takes long to create a file, and waits until its journal names the file.
func startMaking(t *testing.T, f *harness.Fixture) *harness.Live {
	t.Helper()
	f.Slow(t, "5m", true)
	l := f.Start(t, "apply", defaultResult)
	l.Says(t, harness.CreatingFirst)
	awaitJournal(t, f, l)
	return l
}

// killAll kills an apply, and everything that belongs to it.
func killAll(t *testing.T, l *harness.Live) {
	t.Helper()
	child := l.Child(t, "apply")
	l.Signal(t, syscall.SIGKILL)
	_ = syscall.Kill(-child.PID, syscall.SIGKILL)
	<-l.Ended
}

// TestLocalRunnerKilled kills a local runner, and with it the state server. Its child goes on
// working for a while, and cannot save what it creates. The next run must wait for that child, take
// over its state and its lock, and create nothing twice.
func TestLocalRunnerKilled(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.Backends["local"])
		f.Slow(t, "3s", false)
		l := f.Start(t, "apply", defaultResult)
		l.Says(t, harness.CreatingFirst)
		awaitJournal(t, f, l)
		l.Signal(t, syscall.SIGKILL)
		<-l.Ended // before that, the next run takes it for one that is working, and works next to it

		if o := mustTakeOver(t, f); !strings.Contains(o.Stderr, "waiting for a process of an earlier run") {
			t.Errorf("it did not wait\n%s", o)
		}
	})
}

// TestProviderLeftBehind kills a local run and its runtime, but not the provider, which would never
// end by itself: the next run must kill it, and continue.
func TestProviderLeftBehind(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.Backends["local"])
		l := startMaking(t, f)
		child := l.Child(t, "apply")
		l.Signal(t, syscall.SIGSTOP) // or it would kill what the child leaves
		_ = syscall.Kill(child.PID, syscall.SIGKILL)
		l.Signal(t, syscall.SIGKILL)
		<-l.Ended

		f.Slow(t, "0s", false)
		o := resultOf(t, f, f.Run(t, "apply", defaultResult, "--lock-timeout", "60"))
		if o.Code != result.ExitPerson || !strings.Contains(o.Stderr, "killed a provider left by a dead runtime") {
			t.Errorf("exit %d, or it does not tell of the provider\n%s", o.Code, o)
		}
		harness.RecoverAsTold(t, o.Stderr, "--dismiss", "probe_file.first")
		f.Must(t, 0, "apply")
		f.WantState(t, harness.Both...)
	})
}

// mustTakeOver applies after a local run was killed. It must release that run's lock, and push its
// state before it creates anything.
func mustTakeOver(t *testing.T, f *harness.Fixture) harness.Outcome {
	t.Helper()
	o := f.Must(t, 0, "apply")
	if u := o.Result.Lock.ForceUnlock; u == nil || u.Outcome != result.OutcomeReleased {
		t.Errorf("forceUnlock = %+v, want the dead run's lock released\n%s", u, o)
	}
	if got := o.Steps(); !strings.HasPrefix(got, "init state-push ") || !strings.HasSuffix(got, " apply") || strings.Count(got, "state-push") != 1 {
		t.Errorf("steps %q, want the state of the killed run to be pushed first\n%s", got, o)
	}
	f.WantState(t, harness.Both...)
	f.WantNothingToDo(t)
	return o
}
