//go:build integration

package signal

import (
	"net/http"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestHungStateServer has a state server that accepts requests but never answers them, from the
// start or in the middle of an apply. A run that is then stopped must end within its budget and
// with a result, whatever its runtime does.
func TestHungStateServer(t *testing.T) {
	t.Parallel()
	rows := []struct {
		name   string
		hang   func(h *harness.Faults)
		moment string // when the server stops answering, just before the signal
		step   string
		flight []string
		code   int // a person is needed once a file exists that is in no state
	}{
		{"from the first request on", func(h *harness.Faults) { h.Harms(harness.When(harness.Everything, harness.Hangs)) }, "", "init", nil, result.ExitRetry},
		{"while a file is made", func(h *harness.Faults) { h.Harms(harness.When(harness.Everything, harness.Hangs)) }, harness.CreatingSecond, "apply", harness.BothInstances, result.ExitPerson},
		{"only for writes", func(h *harness.Faults) { h.Harms(harness.When(harness.WritesState, harness.Hangs)) }, harness.CreatingSecond, "apply", harness.BothInstances, result.ExitPerson},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, h := harness.Faulty(t, runtime)
				f.Write(t, "slow_override.tf", "resource \"probe_file\" \"second\" {\n  delay = \"5m\"\n}\n")
				if row.moment == "" {
					row.hang(h)
				}
				l := f.Start(t, "apply", "--lock-timeout", "0", "--stop-timeout", harness.StopBudget.String(), "--checkpoint=false")
				if row.moment != "" {
					l.Says(t, row.moment)
					row.hang(h)
				} else {
					l.Child(t, "init")
				}
				l.Signal(t, syscall.SIGTERM)
				o := l.Finish(t)
				wantInsideBudget(t, l, harness.StopBudget)
				harness.WantInterruptedWith(t, o, row.step, row.code)
				harness.WantInFlight(t, o, row.flight...)
				wantLockKnown(t, f, o, h)
			})
		})
	}
}

// wantLockKnown checks that the lock is free or that the result has its ID, so that the next run
// does not have to wait for it.
func wantLockKnown(t *testing.T, f *harness.Fixture, o harness.Outcome, h *harness.Faults) {
	t.Helper()
	h.Harms(nil)
	id := f.Backend.Holder(t)
	if id != "" && o.Result.Lock.ID != id {
		t.Errorf("the lock is held by %s, and the result says %+v", id, o.Result.Lock)
	}
	if id == "" && o.Result.Lock.ID != "" && !o.Result.Lock.Released {
		t.Errorf("the lock is free, and the result says %+v", o.Result.Lock)
	}
}

// TestHungLook has a statesrv that never answers questions about the lock: the run must succeed
// without these answers.
func TestHungLook(t *testing.T) {
	t.Parallel()
	f, h := harness.Faulty(t, tools.Runtimes(t)[0])
	h.Harms(harness.When(harness.LooksAtLock, harness.Hangs))
	f.Must(t, 0, "apply")
	f.WantState(t, harness.Both...)
	if id := f.Backend.Holder(t); id != "" {
		t.Errorf("lock %s is still held", id)
	}
	h.WantHarmed(t)
}

// TestHungAPIServer has an API server that accepts connections and never answers. A run that is
// stopped must still end within its budget.
func TestHungAPIServer(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, nil)
		api := newSilent(t)
		f.Write(t, "kubeconfig", `{"apiVersion":"v1","kind":"Config","current-context":"x","contexts":[{"name":"x","context":{"cluster":"x","user":"x"}}],
			"clusters":[{"name":"x","cluster":{"server":"https://`+api.address()+`","insecure-skip-tls-verify":true}}],"users":[{"name":"x","user":{"token":"t0ken"}}]}`)
		l := f.Start(t, "apply", "--stop-timeout", harness.StopBudget.String(), "--backend-config", "secret_suffix=x", "--backend-config", "namespace=n",
			"--backend-config", "config_path="+f.Config+"/kubeconfig", "--event-object", "v1/ConfigMap/n/x/uid", "--job-name", "j", "--job-uid", "u")
		l.Await(t, "the runner asks for the state", func() bool { return len(api.taken) > 0 })
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		wantInsideBudget(t, l, harness.StopBudget)
		harness.WantInterrupted(t, o, "init")
	})
}

// TestHungRuntime has a runtime that hangs in one of its commands and ignores signals. A run that
// is stopped must still end within its budget.
func TestHungRuntime(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ hangsIn, op, step string }{
		"init":         {"init", "apply", "init"},
		"force-unlock": {"force-unlock", "apply", "force-unlock"},
		"plan":         {"plan", "plan", "plan"},
		"version":      {"version", "restore", "state-push"},
		"show":         {"show", "plan", "show-json"},
		"apply":        {"apply", "apply", "apply"},
		"state push":   {"state", "restore", "state-push"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], harness.NewOpaque)
			f.Stub(t, `[ "$1" = `+row.hangsIn+` ] || exec "$REAL" "$@"
trap '' INT TERM
sleep 300 &
touch '`+f.Dir+`/hangs'
while :; do wait; done
`)
			flags := []string{"--stop-timeout", harness.StopBudget.String(), "--plan-key-file", f.PlanKey(t)}
			if row.step == "force-unlock" {
				flags = append(flags, "--force-unlock", harness.StaleID)
			}
			if row.op == "restore" {
				f.Chunks(t, statetest.Gzip([]byte(`{"version":4,"serial":1,"lineage":"l","terraform_version":"1.5.7","outputs":{},"resources":[]}`)))
				flags = append(flags, "--restore-chunks", "1")
			}
			l := f.Start(t, row.op, flags...)
			l.Await(t, "the runtime hangs", func() bool { return harness.Exists(f.Dir + "/hangs") })
			l.Signal(t, syscall.SIGTERM)
			o := l.Finish(t)
			wantInsideBudget(t, l, harness.StopBudget)
			harness.WantInterrupted(t, o, row.step)
			if o.Code != result.ExitRetry {
				t.Errorf("exit %d", o.Code)
			}
		})
	}
}

// TestLockOfDeadServer has a state server die right after it has granted a lock. Nobody can ask it
// for the lock's ID, so the result must say that the lock may be held.
func TestLockOfDeadServer(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		var locked atomic.Bool
		h.Harms(func(r *http.Request) harness.Fate {
			if locked.Load() {
				return harness.Cut
			}
			locked.Store(r.Method == "LOCK")
			return harness.Passes
		})
		o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "0")
		h.Harms(nil)
		if id := f.Backend.Holder(t); id == "" {
			t.Fatalf("the lock is free\n%s", o)
		}
		if l := o.Result.Lock; !l.MaybeHeld || !strings.Contains(o.Stderr, "may still be held") {
			t.Errorf("lock = %+v, want it to be told that it may be held\n%s", l, o)
		}
	})
}
