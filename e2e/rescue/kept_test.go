//go:build integration

package rescue

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestCutStateIsLeft has an errored.tfstate that is incomplete, because the runtime was killed
// while writing it. It can never be saved, so the next run must name the file, leave it alone, and
// do its work.
func TestCutStateIsLeft(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		for _, content := range []string{"", `{"version":4,"serial":9,"lin`, `null`, `{}`} {
			leaveErrored(t, f, []byte(content))
			o := f.Must(t, 0, "apply")
			wantKeptAlone(t, f, o)
			if steps := o.Steps(); steps != "init apply" {
				t.Errorf("steps %q after errored.tfstate %q, want that it is not pushed\n%s", steps, content, o)
			}
		}
	})
}

// TestUnreadableStateIsKept has a kept state that this runtime cannot read. Until it is moved away,
// each run must ask for a person, and name the way out.
func TestUnreadableStateIsKept(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		leaveErrored(t, f, []byte(`{"version":99,"serial":9,"lineage":"l"}`))
		for range 2 {
			o := f.Must(t, result.ExitPerson, "apply")
			kept := keptStates(t, f)
			if e := o.Result.Error; e.Reason != result.ReasonStateWrite || o.Result.State.Where != kept[0] {
				t.Errorf("error = %+v, state = %+v, want that it is in %s", e, o.Result.State, kept[0])
			}
			if wayOut := "run again with the runtime that wrote " + kept[0]; !strings.Contains(o.Stderr, wayOut) || strings.Contains(o.Stderr, "in the same working directory") {
				t.Errorf("want to be told to %s\n%s", wayOut, o)
			}
			f.WantState(t)
		}
		harness.Remove(t, keptStates(t, f)[0])
		f.Must(t, 0, "apply")
		f.WantState(t, harness.Both...)
	})
}

// TestKeptFirstStateOverwritesNothing has the unsaved state of a first apply, which has no lineage,
// in the working directory. It must not be pushed over the state that another run has saved since.
func TestKeptFirstStateOverwritesNothing(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"http", "kubernetes"} {
		t.Run(kind, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.Backends[kind])
				f.Must(t, 0, "apply")
				before := f.Backend.State(t)
				leaveErrored(t, f, firstOf(t, before))
				o := f.Run(t, "plan", "--plan-key-file", f.PlanKey(t))
				if !bytes.Equal(f.Backend.State(t), before) || o.Code != 0 {
					t.Errorf("the state was replaced, or the plan failed\n%s", o)
				}
				wantKeptAlone(t, f, o)
			})
		})
	}
}

// after1000 matches a state that follows one with serial 1000.
var after1000 = regexp.MustCompile(`"serial": ?100\d,`)

// TestKeptStateOfAnotherPlace uses a working directory with an unsaved state for a run on another
// state. That run must be refused each time, and the unsaved state must be pushed when its own run
// comes back.
func TestKeptStateOfAnotherPlace(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"http", "kubernetes"} {
		t.Run(kind, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				f := harness.New(t, runtime, harness.Backends[kind])
				f.Must(t, 0, "apply")
				leaveErrored(t, f, with(t, f.Backend.State(t), map[string]any{
					"serial": 1000, "outputs": map[string]any{"unsaved": map[string]any{"value": "it", "type": "string"}},
				}))

				home, env := f.Backend, f.Env
				f.Backend = harness.Backends[kind](t, f)
				for range 2 {
					if o := f.Must(t, 2, "apply"); !strings.Contains(harness.LastLine(o.Stderr), keptStates(t, f)[0]) {
						t.Errorf("the last line does not name the state\n%s", o)
					}
				}
				if got := f.Backend.State(t); bytes.Contains(got, []byte("probe_file")) {
					t.Errorf("the other place has got the state\n%s", got)
				}

				f.Backend, f.Env = home, env
				o := f.Must(t, 0, "apply")
				if kept := keptStates(t, f); len(kept) > 0 || !after1000.Match(f.Backend.State(t)) {
					t.Errorf("the state was not pushed, or is still there: %q\n%s\n%s", kept, f.Backend.State(t), o)
				}
			})
		})
	}
}

// firstOf turns a state into one that a first apply without any resources leaves.
func firstOf(t *testing.T, state []byte) []byte {
	t.Helper()
	return with(t, state, map[string]any{"lineage": "", "serial": 0, "resources": []any{}})
}

// with changes top-level fields of a state.
func with(t *testing.T, state []byte, changed map[string]any) []byte {
	t.Helper()
	var fields map[string]any
	if err := json.Unmarshal(state, &fields); err != nil {
		t.Fatal(err)
	}
	maps.Copy(fields, changed)
	state, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// leaveErrored leaves an errored.tfstate with this content.
func leaveErrored(t *testing.T, f *harness.Fixture, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(f.ErroredPath()), 0o700); err != nil {
		t.Fatal(err)
	}
	harness.Overwrite(t, filepath.Join(f.Dir, "work", ".running"), "") // every run leaves this mark
	if err := os.WriteFile(f.ErroredPath(), content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// wantKeptAlone checks that there is one unsaved state and that the log names it, and deletes it.
func wantKeptAlone(t *testing.T, f *harness.Fixture, o harness.Outcome) {
	t.Helper()
	kept := keptStates(t, f)
	if len(kept) != 1 {
		t.Fatalf("kept are %q, want one file\n%s", kept, o)
	}
	if !strings.Contains(o.Stderr, kept[0]) {
		t.Errorf("the log does not name %s\n%s", kept[0], o)
	}
	if err := os.Remove(kept[0]); err != nil {
		t.Fatal(err)
	}
}
