//go:build integration

package lock

import (
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestUnheardLock loses the response of an API server that has granted the lock. The runtime does
// not know that it has the lock, so the run must say that it may be held, instead of waiting for it
// as if it were somebody else's.
func TestUnheardLock(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		write int32 // of the Lease: init creates and releases it, apply takes it
		step  string
	}{"of the first state": {1, "init"}, "of an apply": {3, "apply"}} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, k, h := harness.FaultyCluster(t, runtime)
				h.Harms(harness.Nth(row.write, harness.WritesLease, harness.Unheard))
				o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "1h") // a run that waits would hang
				if e := o.Result.Error; e.Reason != result.ReasonBackend || e.Step != row.step {
					t.Errorf("error = %+v, want that the backend failed in %s\n%s", e, row.step, o)
				}
				id := k.Holder(t)
				if l := o.Result.Lock; id == "" || l.ID != id || !l.MaybeHeld {
					t.Errorf("lock = %+v, want that %q may be its own\n%s", l, id, o)
				}
				f.Must(t, 0, "apply", "--force-unlock", id)
				f.WantState(t, harness.Both...)
			})
		})
	}
}

// TestUnansweredLock has a state server that grants the lock but never says so. If the runtime is
// stopped or killed before it could show that it has the lock, the run must say that it may be
// held.
func TestUnansweredLock(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*testing.T, *harness.Live){
		"stopped": func(t *testing.T, l *harness.Live) { l.Signal(t, syscall.SIGTERM) },
		"killed":  func(t *testing.T, l *harness.Live) { l.Child(t, "apply").Kill(t) },
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, h := harness.Faulty(t, runtime)
				h.Harms(harness.Nth(1, harness.TakesLock, harness.Unanswered))
				l := f.Start(t, "apply", "--stop-timeout", harness.StopBudget.String())
				l.Await(t, "the lock is taken", func() bool { return f.Backend.Holder(t) != "" })
				end(t, l)
				o := l.Finish(t)
				id := f.Backend.Holder(t)
				if lock := o.Result.Lock; id == "" || lock.ID != id || !lock.MaybeHeld {
					t.Errorf("lock = %+v, want that %q may be its own\n%s", lock, id, o)
				}
				f.Must(t, 0, "apply", "--force-unlock", id)
				f.WantState(t, harness.Both...)
			})
		})
	}
}
