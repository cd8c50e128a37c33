//go:build integration

package rescue

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestRescueToDirectory has a state server that no longer accepts the state: it must be put into
// --rescue-dir, from where it can be restored.
func TestRescueToDirectory(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		rescue := t.TempDir()
		h.Harms(harness.When(harness.WritesState, harness.Denied))
		o := f.Must(t, result.ExitPerson, "apply", "--rescue-dir", rescue)
		harness.WantSaved(t, o, result.SavedRescueDir)
		state := harness.OnlyFile(t, rescue)
		harness.WantRescued(t, o, state)
		if where := o.Result.State.Where; filepath.Dir(where) != rescue || !harness.Exists(where) {
			t.Errorf("where = %q, want the file", where)
		}
		harness.WantFree(t, f, o)
		harness.WantInFlight(t, o)

		h.Harms(nil)
		f.Chunks(t, statetest.Gzip(state))
		f.Must(t, 0, "restore", "--restore-chunks", "1", "--restore-resources", "2", "--workdir", f.Dir+"/work2")
		f.WantState(t, harness.Both...)
	})
}

// TestRescueFindsNoPlace has nowhere to put the state: the result must say so, and name what may
// exist without it. The working directory keeps the only copy, and the next run there must save it
// before it does anything else.
func TestRescueFindsNoPlace(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, h := harness.Faulty(t, runtime)
		h.Harms(harness.When(harness.WritesState, harness.TooLarge))
		o := f.Must(t, result.ExitPerson, "apply")
		harness.WantSaved(t, o, result.SavedLost)
		kept, err := os.ReadFile(o.Result.State.Where)
		if err != nil {
			t.Fatal(err)
		}
		harness.WantRescued(t, o, kept)
		harness.WantInFlight(t, o, "probe_file.first", "probe_file.second[0]")
		harness.WantFree(t, f, o)

		h.Harms(nil)
		o = f.WantNothingToDo(t)
		if got := o.Steps(); got != "init state-push apply" {
			t.Errorf("steps %q, want the kept state to be pushed first", got)
		}
		if left := keptStates(t, f); len(left) > 0 {
			t.Errorf("%v are still there", left)
		}
	})
}

// TestKeptStateIsRefused has another run save its own state before the next run in this working
// directory. The kept state must not be pushed over it, and must not be deleted.
func TestKeptStateIsRefused(t *testing.T) {
	t.Parallel()
	f, h := harness.Faulty(t, tools.Runtimes(t)[0])
	h.Harms(harness.When(harness.WritesState, harness.Denied))
	f.Must(t, result.ExitPerson, "apply")
	h.Harms(nil)
	f.Variables(t, map[string]string{"content": `"two"`})
	f.Must(t, 0, "apply", "--workdir", f.Dir+"/work2")
	before := f.Backend.State(t)
	f.WantNothingToDo(t)
	if string(f.Backend.State(t)) != string(before) {
		t.Error("the state of the other run was overwritten")
	}
	if left := keptStates(t, f); len(left) == 0 {
		t.Error("the kept state is gone")
	}
}

// keptStates returns the paths of the states in the working directory.
func keptStates(t *testing.T, f *harness.Fixture) []string {
	t.Helper()
	kept, err := filepath.Glob(filepath.Join(f.Dir, "work", "*.tfstate"))
	if err != nil {
		t.Fatal(err)
	}
	return kept
}
