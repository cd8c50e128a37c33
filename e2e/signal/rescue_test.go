//go:build integration

package signal

import (
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestRescueInsideBudget stops a run whose state server does not accept the state. The state must
// be in a safe place, and the result written, before the budget is used up.
func TestRescueInsideBudget(t *testing.T) {
	t.Parallel()
	const budget = 10 * time.Second
	rows := []struct {
		name   string
		moment string       // when the signal comes
		later  harness.Fate // what happens to the runner's own pushes
	}{
		{"pushes hang", "rescuing it", harness.Hangs},
		{"pushes fail", "rescuing it", harness.Fails},
		{"the signal comes first", harness.CreatingFirst, harness.Fails},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f, h := harness.Faulty(t, runtime)
				f.Env = append(f.Env, harness.NoCheckpoints)
				rescue := t.TempDir()
				h.Harms(func(r *http.Request) harness.Fate {
					switch {
					case !harness.WritesState(r):
						return harness.Passes
					case !harness.Exists(f.ErroredPath()):
						return harness.Fails
					}
					return row.later
				})
				f.Slow(t, "1s", true)
				l := f.Start(t, "apply", append(harness.NoRetry, "--stop-timeout", budget.String(), "--rescue-dir", rescue)...)
				l.Says(t, row.moment)
				l.Signal(t, syscall.SIGTERM)
				o := l.Finish(t)
				wantInsideBudget(t, l, budget)
				harness.WantSaved(t, o, result.SavedRescueDir)
				if got := harness.ParseState(t, harness.OnlyFile(t, rescue)).Addresses(); len(got) == 0 {
					t.Error("the rescued state is empty")
				}
				if o.Code != result.ExitPerson {
					t.Errorf("exit %d, want %d", o.Code, result.ExitPerson)
				}
			})
		})
	}
}

// TestRescueSetInsideBudget does the same with a cluster that can store neither the state nor a rescue set.
func TestRescueSetInsideBudget(t *testing.T) {
	const budget = 12 * time.Second
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	f.Env = append(f.Env, harness.NoCheckpoints)
	rescue := t.TempDir()
	f.Must(t, 0, "refresh")
	h.Harms(func(r *http.Request) harness.Fate {
		switch {
		case k.WritesSecret(r) && !harness.Exists(f.ErroredPath()):
			return harness.Fails
		case harness.About("secrets")(r) && harness.Exists(f.ErroredPath()):
			return harness.Hangs
		}
		return harness.Passes
	})
	l := f.Start(t, "apply", "--stop-timeout", budget.String(), "--rescue-dir", rescue)
	l.Says(t, "rescuing it")
	l.Signal(t, syscall.SIGTERM)
	o := l.Finish(t)
	wantInsideBudget(t, l, budget)
	harness.WantSaved(t, o, result.SavedRescueDir)
	harness.WantRescued(t, o, harness.OnlyFile(t, rescue))
}

// TestPressedAfterSave has a runtime that saves its state when it is told to stop, and is pressed
// to end later. The resources in that state must not be reported as unsaved.
func TestPressedAfterSave(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		t.Parallel()
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Env = append(f.Env, harness.NoCheckpoints)
		f.SlowSecond(t, "5m")
		l := f.Start(t, "apply", "--stop-timeout", "12s")
		l.Says(t, harness.CreatingSecond)
		l.Signal(t, syscall.SIGTERM)
		o := l.Finish(t)
		harness.WantInterrupted(t, o, "apply")
		f.WantState(t, "probe_file.first")
		harness.WantInFlight(t, o, "probe_file.second[0]")
		harness.WantFree(t, f, o)
	})
}
