//go:build integration

package local

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestLocalModuleWithState has a module that was applied by hand, and has its state next to it. No
// run may begin with an empty state instead. The command that the error names must bring the state
// in, so that the next plan has no changes.
func TestLocalModuleWithState(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Must(t, 0, "apply")
		state := filepath.Join(f.Config, "terraform.tfstate")
		if err := os.Rename(filepath.Join(f.Dir, ".captf", "state", "config", "state.tfstate"), state); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(filepath.Join(f.Dir, ".captf")); err != nil {
			t.Fatal(err)
		}
		for _, op := range []string{"apply", "destroy", "drift"} {
			o := f.Must(t, result.ExitUsage, op)
			harness.CheckText(t, harness.LastLine(o.Stderr), []string{state, "create everything again", "statesrv push --data .captf/state config " + state})
			if steps := o.Steps(); steps != "" {
				t.Errorf("%s ran %q", op, steps)
			}
		}
		push := exec.Command(tools.Build(t, "./cmd/statesrv"), "push", "--data", ".captf/state", "config", state)
		push.Dir = f.Dir
		if text, err := push.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		if o := f.Must(t, 0, "plan"); !strings.Contains(o.Stdout, "no changes") {
			t.Errorf("the plan after the push\n%s", o)
		}
	})
}

func TestRenamedModuleIsNotAppliedAnew(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.AnyRuntime(t), harness.NewLocal)
	f.Must(t, 0, "apply")
	// moveTo renames the module, and follows the advice of the refusal.
	moveTo := func(name string) {
		t.Helper()
		old := filepath.Base(f.Config)
		if err := os.Rename(f.Config, filepath.Join(f.Dir, name)); err != nil {
			t.Fatal(err)
		}
		f.Config = filepath.Join(f.Dir, name)
		said, _ := f.Command(t.Context(), "apply").CombinedOutput()
		_, advice, _ := strings.Cut(string(said), "`statesrv ")
		advice, _, _ = strings.Cut(advice, "`")
		push := exec.Command(tools.Build(t, "./cmd/statesrv"), strings.Fields(advice)...)
		push.Dir = f.Dir
		if text, err := push.CombinedOutput(); err != nil || !strings.HasSuffix(advice, old+"/state.tfstate") {
			t.Fatalf("%s: %v: %s", said, err, text)
		}
	}
	moveTo("second")
	moveTo("a-third")
	harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{})

	f.Config = filepath.Join(f.Dir, "new") // it has nothing in common with the states that are left
	f.Write(t, "main.tf", `resource "terraform_data" "other" {}`)
	harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{Add: 1})
}
