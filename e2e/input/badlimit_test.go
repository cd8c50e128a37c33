//go:build integration

package input

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestFewOpenFiles allows a run one more open file at a time until it succeeds, so that it fails
// once at each place that opens a file. Each failure must name the reason and the way out. The
// limits start at eight: below that, the Go runtime itself does not start. A state that an earlier
// run could not save is in the working directory, and must stay there until it is pushed.
func TestFewOpenFiles(t *testing.T) {
	t.Parallel()
	backends := map[string]func(*testing.T, *harness.Fixture) harness.Backend{
		"local": harness.NewLocal, "http": harness.NewHTTP, "statesrv": harness.NewStatesrv, "kubernetes": harness.Backends["kubernetes"],
	}
	for _, name := range tools.Sample(t, slices.Sorted(maps.Keys(backends))) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Runtimes(t)[0], backends[name])
			serial := leaveUnsaved(t, f)
			for limit := 8; ; limit++ {
				o := limited(t, f, limit, "apply")
				pushed := harness.ParseState(t, f.Backend.State(t)).Serial >= serial
				if !pushed && !hasUnsaved(t, f) {
					t.Fatalf("%d open files: the state that was not saved is gone\n%s", limit, o)
				}
				if o.Code == result.ExitDone {
					if limit < 20 || !pushed || hasUnsaved(t, f) {
						t.Errorf("%d open files: the run is done; the state is pushed: %v\n%s", limit, pushed, o)
					}
					return
				}
				if last := o.LastLine(); !strings.Contains(last, "too many open files: raise the limit of open files") {
					t.Errorf("%d open files: exit %d, the last line is %q\n%s", limit, o.Code, last, o)
				}
			}
		})
	}
}

// limited runs an operation with this limit of open files.
func limited(t *testing.T, f *harness.Fixture, limit int, op string) harness.Outcome {
	t.Helper()
	cmd := f.Command(t.Context(), op)
	cmd.Args = append([]string{"sh", "-c", fmt.Sprintf(`ulimit -n %d && exec "$@"`, limit), "sh"}, cmd.Args...)
	cmd.Path, cmd.Err = exec.LookPath("sh")
	return f.StartCommand(t, cmd).Finish(t)
}

// leaveUnsaved creates the resources, and puts a copy of their state with a later serial into the
// working directory, like one that could not be saved. It returns that serial.
func leaveUnsaved(t *testing.T, f *harness.Fixture) (serial uint64) {
	t.Helper()
	f.Must(t, result.ExitDone, "apply")
	var fields map[string]any
	if err := json.Unmarshal(f.Backend.State(t), &fields); err != nil {
		t.Fatal(err)
	}
	serial = uint64(fields["serial"].(float64)) + 7
	fields["serial"] = serial
	state, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(f.Dir, "work", "root", "errored.tfstate"), state, 0o600); err != nil {
		t.Fatal(err)
	}
	return serial
}

// hasUnsaved reports whether such a state is still in the working directory.
func hasUnsaved(t *testing.T, f *harness.Fixture) bool {
	t.Helper()
	found := harness.Exists(filepath.Join(f.Dir, "work", "root", "errored.tfstate"))
	entries, err := os.ReadDir(filepath.Join(f.Dir, "work"))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		found = found || strings.HasPrefix(entry.Name(), "errored-")
	}
	return found
}
