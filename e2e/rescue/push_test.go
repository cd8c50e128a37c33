//go:build integration

package rescue

import (
	"net/http"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestRescueByPush has a state server that fails when the runtime saves the state, and then works
// again. The runner must save the state, and take the lock for that: the server accepts no write
// without one.
func TestRescueByPush(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		h.Harms(harness.When(func(r *http.Request) bool { return harness.WritesState(r) && !harness.Exists(f.ErroredPath()) }, harness.Fails))
		o := f.Must(t, result.ExitRetry, "apply", harness.NoRetry...)
		harness.WantSaved(t, o, result.SavedPushed)
		if got := o.Steps(); got != "init apply state-push" {
			t.Errorf("steps %q", got)
		}
		harness.WantRescued(t, o, f.Backend.State(t))
		harness.WantGone(t, f.ErroredPath())
		harness.WantFree(t, f, o)
		harness.WantInFlight(t, o)
		f.WantNothingToDo(t)
	})
}

// TestRescueOfSavedState has a state server that saves each state but never confirms it. OpenTofu
// then pushes the state with a newer serial, and its own next attempt is refused: the run must find
// out that the state is saved.
func TestRescueOfSavedState(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		h.Harms(harness.When(harness.WritesState, harness.Unheard))
		o := f.Must(t, result.ExitRetry, "apply", harness.NoRetry...)
		harness.WantSaved(t, o, result.SavedPushed)
		h.Harms(nil)
		harness.WantFree(t, f, o)
		harness.WantInFlight(t, o)
		f.WantNothingToDo(t)
	})
}

// TestRescueOverNewer has somebody else save a newer state while the run cannot save its own: the
// newer one must never be overwritten.
func TestRescueOverNewer(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		rescue := t.TempDir()
		f.Must(t, 0, "apply")
		f.Variables(t, map[string]string{"content": `"two"`})
		var newer []byte
		h.Harms(func(r *http.Request) harness.Fate {
			if !harness.WritesState(r) || newer != nil {
				return harness.Passes
			}
			newer = f.SaveNewer(t)
			return harness.Fails
		})
		o := f.Must(t, result.ExitPerson, "apply", append(harness.NoRetry, "--rescue-dir", rescue)...)
		harness.WantSaved(t, o, result.SavedRescueDir)
		if string(f.Backend.State(t)) != string(newer) {
			t.Error("the newer state was overwritten")
		}
		harness.WantRescued(t, o, harness.OnlyFile(t, rescue))
		if got := o.Steps(); got != "init apply state-push state-pull" {
			t.Errorf("steps %q, want one push, and a look at what is stored", got)
		}
		if s := o.Result.Steps[2]; s.Attempts > 1 {
			t.Errorf("step = %+v, want one try", s)
		}
		harness.WantFree(t, f, o)
	})
}

// TestStateInConfig has an errored.tfstate in the root, which somebody could not save in a manual
// run. A run that fails must not mistake it for its own, and push it over the stored state.
func TestStateInConfig(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewStatesrv)
		f.Must(t, result.ExitDone, "apply")
		f.Write(t, "errored.tfstate", `{"version":4,"terraform_version":"1.5.7","serial":99,"lineage":"`+
			harness.ParseState(t, f.Backend.State(t)).Lineage+`","outputs":{},"resources":[]}`)
		f.Write(t, "third.tf", "resource \"probe_file\" \"third\" {\n  path = \"/nowhere/file\"\n  content = \"x\"\n}\n")
		o := f.Must(t, result.ExitFailed, "apply")
		if o.Result.State != nil {
			t.Errorf("state = %+v, want that nothing had to be done about it\n%s", o.Result.State, o)
		}
		f.WantState(t, "probe_file.first", "probe_file.second")
	})
}

// TestFailedCheckpoint has a backend refuse one write in the middle of an apply. That is no fault of a
// provider, and nothing is lost, so the run may be repeated.
func TestFailedCheckpoint(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		served, serverFaults := harness.Faulty(t, runtime)
		clustered, k, clusterFaults := harness.FaultyCluster(t, runtime)
		for _, place := range []struct {
			f      *harness.Fixture
			faults *harness.Faults
			writes func(*http.Request) bool
			flags  []string
		}{{served, serverFaults, harness.WritesState, harness.NoRetry}, {clustered, clusterFaults, k.WritesSecret, nil}} {
			place.f.Must(t, 0, "refresh") // which writes the first state
			place.faults.Harms(harness.Nth(1, place.writes, harness.Fails))
			o := place.f.Must(t, result.ExitRetry, "apply", append(place.flags, "--checkpoint")...)
			if place.f.WantState(t, "probe_file.first"); o.Result.Error.Reason != result.ReasonBackend {
				t.Errorf("want that the backend is blamed\n%s", o)
			}
			if again := place.f.Must(t, 0, "apply"); again.Result.Changes.Add != 1 {
				t.Errorf("want only the second file\n%s", again)
			}
		}
	})
}
