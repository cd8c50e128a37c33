//go:build integration

package signal

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestKilledChild kills the runtime while it creates a resource, as the kernel does when memory
// runs out. The partial result must already have the lock, the final one must name what may exist
// without being in the state, and the lock must be released. The provider must be gone, too,
// because it would go on creating resources.
func TestKilledChild(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "5m", true)
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		l.Await(t, "the partial result has the lock and the resource", func() bool {
			r := l.Partial()
			return r != nil && r.Lock.ID != "" && r.Unsaved != nil
		})
		before, id := l.Partial(), f.Backend.Holder(t)
		if before.Lock.ID != id || !before.Partial || before.Succeeded() || before.Unsaved.Resources[0].Address != "probe_file.first" {
			t.Errorf("partial result %+v with lock %+v, the lock is held by %s", before, before.Lock, id)
		}
		l.Child(t, "apply").Kill(t)
		wantKilled(t, f, l.Finish(t), id)
		harness.Remove(t, f.Config+"/slow_override.tf")
		f.Must(t, 0, "apply", "--lock-timeout", "0")
	})
}

// TestKilledChildOfUnknownGroup kills the runtime when the runner cannot be sure that its process
// group is gone: one process has ended, but its parent, in a session of its own, never reaps it.
// The lock must stay held, and the result must hand its ID down.
func TestKilledChildOfUnknownGroup(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Runtimes(t)[0], harness.NewStatesrv)
	f.Stub(t, `[ "$1" = apply ] || exec "$REAL" "$@"
sh -c 'true & exec setsid sleep 300' &
exec "$REAL" "$@"
`)
	f.Slow(t, "5m", true)
	l := f.Start(t, "apply")
	l.Await(t, "the lock is known", func() bool { r := l.Partial(); return r != nil && r.Lock.ID != "" })
	l.Says(t, harness.CreatingFirst)
	l.Child(t, "apply").Kill(t)
	o := l.Finish(t)
	id := f.Backend.Holder(t)
	if lock := o.Result.Lock; id == "" || lock.ID != id || lock.Released {
		t.Errorf("lock = %+v, it is held by %q; want it left alone\n%s", lock, id, o)
	}
	harness.Remove(t, f.Config+"/slow_override.tf")
	f.Runtime = tools.Runtimes(t)[0]
	f.Must(t, 0, "apply", "--lock-timeout", "0", "--force-unlock", id)
}

// wantKilled checks a run whose child was killed while it created the first file and held this lock.
func wantKilled(t *testing.T, f *harness.Fixture, o harness.Outcome, id string) {
	t.Helper()
	if e := o.Result.Error; o.Code != result.ExitFailed || e.Kind != result.KindStep || e.Reason != result.ReasonKilled || e.Step != "apply" {
		t.Errorf("exit %d, error = %+v; want a killed apply\n%s", o.Code, e, o)
	}
	if l := o.Result.Lock; l.ID != id || !l.Released || l.Who == "" {
		t.Errorf("lock = %+v, want %s released", l, id)
	}
	if holder := f.Backend.Holder(t); holder != "" {
		t.Errorf("the lock is still held by %s", holder)
	}
	harness.WantInFlight(t, o, "probe_file.first")
	f.WantState(t)
}

// TestKilledRunner kills the runner itself. The result that it leaves must not read as a success,
// and must name the resource in flight. Its child must notice, save the state and release the lock,
// and no process may survive.
func TestKilledRunner(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "2s", true)
		l := f.Start(t, "apply")
		l.Says(t, harness.CreatingFirst)
		l.Await(t, "the partial result names the resource", func() bool { r := l.Partial(); return r != nil && r.Unsaved != nil })
		l.Signal(t, syscall.SIGKILL)
		<-l.Ended
		r := l.Partial()
		if r == nil || !r.Partial || r.Succeeded() || r.ExitCode() != result.ExitRetry || r.Unsaved.Resources[0].Address != "probe_file.first" {
			t.Errorf("the killed runner left %+v", r)
		}
		harness.Until(t, "the child and its provider end", func() bool { return len(harness.ProcessesIn(f.Dir)) == 0 })
		f.WantState(t, "probe_file.first")
		if id := f.Backend.Holder(t); id != "" {
			t.Errorf("the lock is still held by %s", id)
		}
		harness.Remove(t, f.Config+"/slow_override.tf")
		f.Must(t, 0, "apply", "--lock-timeout", "5") // the kernel frees a dead process's flock after some time
		f.WantState(t, harness.Both...)
	})
}

// TestKilledBetweenSteps kills the runner after a plan without changes, and after one with some:
// what it leaves must not read as "no changes".
func TestKilledBetweenSteps(t *testing.T) {
	t.Parallel()
	for name, step := range map[string]string{"with changes": "show", "without changes": "plan"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewStatesrv)
			if step == "plan" {
				f.Must(t, 0, "apply")
			}
			f.Stub(t, `[ "$1" = `+step+` ] || exec "$REAL" "$@"
"$REAL" "$@" >/dev/null
echo '{"@message":"step done","type":"log"}' >&2
sleep 60
`)
			l := f.Start(t, "plan", "--plan-key-file", f.PlanKey(t))
			if step == "plan" {
				l.Says(t, "step done")
			} else {
				l.Child(t, "show")
			}
			l.Signal(t, syscall.SIGKILL)
			<-l.Ended
			if r := l.Partial(); r == nil || !r.Partial || r.Succeeded() || r.ExitCode() == 0 {
				t.Errorf("the killed runner left %+v", r)
			}
			for _, p := range harness.ProcessesIn(f.Dir) {
				p.Kill(t) // the stub does not end by itself
			}
		})
	}
}

// TestLadder has a runtime that ignores SIGINT, as do the processes that it has started. They must
// be killed early enough for a result within the budget.
func TestLadder(t *testing.T) {
	t.Parallel()
	for _, budget := range []string{"0s", "10s"} {
		t.Run(budget, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewStatesrv)
			f.Stub(t, `[ "$1" = apply ] || exec "$REAL" "$@"
trap '' INT TERM
sleep 300 &
setsid sleep 300 &
echo '{"@message":"probe_file.first: Creating...","type":"apply_start","hook":{"resource":{"addr":"probe_file.first"},"action":"create"}}'
while :; do sleep 0.2; done
`)
			l := f.Start(t, "apply", "--stop-timeout", budget)
			l.Says(t, harness.CreatingFirst)
			l.Signal(t, syscall.SIGTERM)
			o := l.Finish(t)
			if limit, _ := time.ParseDuration(budget); limit > 0 {
				wantInsideBudget(t, l, limit)
			}
			harness.WantInterrupted(t, o, "apply")
			if s := o.Result.Steps[1]; s.Signal != "SIGKILL" {
				t.Errorf("last step = %+v, want one that was killed", s)
			}
			harness.WantInFlight(t, o, "probe_file.first")
		})
	}
}

// TestSecondInterrupt has a provider that works for longer than the budget allows. The runtime must
// get a second interrupt, and the result must name the resource that it gave up on.
func TestSecondInterrupt(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Slow(t, "5m", true)
		l := f.Start(t, "apply", "--stop-timeout", "12s")
		l.Says(t, harness.CreatingFirst)
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "apply")
		if n := strings.Count(o.Stdout, "Two interrupts received"); n != 1 {
			t.Errorf("the runtime was pressed %d times, want 1\n%s", n, o)
		}
		harness.WantInFlight(t, o, "probe_file.first")
		harness.WantFree(t, f, o)
	})
}

// TestDeadlineAndLock has a run reach its deadline after its state server has stopped answering:
// the result must have the lock that its child leaves.
func TestDeadlineAndLock(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f, h := harness.Faulty(t, runtime)
		f.Slow(t, "5m", true)
		l := f.Start(t, "apply", "--lock-timeout", "1s", "--deadline", "15s", "--stop-timeout", "8s")
		l.Await(t, "the lock is known", func() bool { r := l.Partial(); return r != nil && r.Lock.ID != "" })
		h.Harms(harness.When(harness.Everything, harness.Hangs))
		o := l.Finish(t)
		h.Harms(nil)
		harness.WantInterrupted(t, o, "apply")
		if e := o.Result.Error; e.Reason != result.ReasonDeadline {
			t.Errorf("error = %+v, want reason deadline", e)
		}
		if id := f.Backend.Holder(t); id == "" || o.Result.Lock.ID != id || o.Result.Lock.Released {
			t.Errorf("lock = %+v, it is held by %q\n%s", o.Result.Lock, id, o)
		}
		harness.WantInFlight(t, o, "probe_file.first")
		harness.Remove(t, f.Config+"/slow_override.tf")
		f.Must(t, 0, "apply", "--lock-timeout", "0", "--force-unlock", o.Result.Lock.ID)
	})
}
