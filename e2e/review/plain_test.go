//go:build matrix

package review

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// stateFile is the state of [harness.NewOpaque], which the plain runtime can use too.
type stateFile struct {
	harness.Backend
	path string
}

func inStateFile(t *testing.T, f *harness.Fixture) harness.Backend {
	harness.NewOpaque(t, f)
	return stateFile{path: f.Dir + "/kept.tfstate"}
}

func (stateFile) Flags() []string { return nil }

func (s stateFile) State(t *testing.T) []byte {
	state, err := os.ReadFile(s.path)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// The exit codes of plan -detailed-exitcode.
const (
	hasNoChanges = 0
	hasChanges   = 2
)

// wantPlainPlan plans the fixture's root and state without the runner, and returns what that prints.
func wantPlainPlan(t *testing.T, f *harness.Fixture, code int) string {
	t.Helper()
	const script = `cp "$1"/*.tf* . && "$0" init -plugin-dir="$2" >/dev/null && exec "$0" plan -no-color -detailed-exitcode -state="$3"`
	cmd := exec.CommandContext(t.Context(), "sh", "-c", script, f.Runtime.Path, f.Config, f.Mirror, f.Backend.(stateFile).path)
	cmd.Dir, cmd.Env = t.TempDir(), append([]string{"CHECKPOINT_DISABLE=1", "HOME=" + t.TempDir()}, f.Env...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("the plain plan: want exit %d: %v\n%s", code, err, out)
	}
	return string(out)
}

// A plain plan leaves the state's bytes, whichever runtime and provider it has.
func TestDriftUpgradesNoState(t *testing.T) {
	terraform, tofu := tools.Default(t, "terraform").Runtime, tools.Default(t, "tofu").Runtime
	f := harness.New(t, terraform, inStateFile)
	with(t, f, `
resource "random_string" "name" { length = 8 }
data "local_file" "zone" { filename = "`+f.Files+`/zone" }
output "zone" { value = data.local_file.zone.content }`)
	harness.Overwrite(t, f.Files+"/zone", "north")
	f.Must(t, 0, "apply")
	harness.Overwrite(t, f.Files+"/zone", "south")

	f.Runtime = tofu
	wantDrift(t, wantNoSave(t, f, "another provider or runtime"), "init plan state-pull")
	f.Runtime = terraform
	wantText(t, wantPlainPlan(t, f, hasChanges), `"north" -> "south"`)

	path, current := f.Backend.(stateFile).path, string(f.Backend.State(t))
	ofOlderProvider := strings.ReplaceAll(current, `"schema_version": 2`, `"schema_version": 1`)
	harness.Overwrite(t, path, ofOlderProvider)
	wantDrift(t, wantNoSave(t, f, "another provider or runtime"), "init plan state-pull")

	harness.Overwrite(t, path, current)
	o := f.Must(t, 0, "drift")
	if wantDrift(t, o, refreshed); o.Result.Drift.SaveSkipped || strings.Contains(o.Stderr, "WARN") {
		t.Errorf("want an ordinary save with the image that has applied\n%s", o)
	}
	wantPlainPlan(t, f, hasNoChanges)
}

func probeFile(name string) string {
	return `resource "probe_file" "` + name + `" { path = "${var.files}/file" }` + "\n"
}

func TestDriftCarriesOutNoMove(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, inStateFile)
		f.Write(t, "main.tf", probeHead+probeFile("a"))
		f.Must(t, 0, "apply")
		f.Env = append(f.Env, "ZONE=south")
		f.Write(t, "main.tf", probeHead+probeFile("b")+"moved {\n from = probe_file.a\n to = probe_file.b\n}")
		wantDrift(t, wantNoSave(t, f, "the plan moves"), onePlan)

		f.Write(t, "main.tf", probeHead+probeFile("a"))
		wantText(t, wantPlainPlan(t, f, hasChanges), "without changing any real infrastructure")
		harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{})
	})
}

func TestDriftOfAKeyThatHasGoneWithItsObject(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, inStateFile)
		f.Write(t, "main.tf", probeHead+`
data "probe_env" "users" { values = ["ANN", "BOB"] }
resource "probe_file" "home" {
  for_each = data.probe_env.users.env
  path     = "${var.files}/${each.key}"
}
output "homes" { value = keys(probe_file.home) }`)
		withoutBob := append(f.Env, "ANN=1")
		f.Env = append(withoutBob, "BOB=1")
		f.Must(t, 0, "apply")
		f.Env = withoutBob
		harness.Remove(t, f.Files+"/BOB")

		const gone = `probe_file.home["BOB"]`
		wantPlainPlan(t, f, hasChanges)
		wantDrift(t, wantNoSave(t, f, "login first): probe_file.home["), onePlan, result.Change{Address: gone, Action: "delete"})
		f.Must(t, 0, "apply")
		wantPlainPlan(t, f, hasNoChanges)
		if o := f.Must(t, 0, "drift"); o.Result.Drift.Detected || o.Result.Drift.SaveSkipped {
			t.Errorf("the apply has not settled it\n%s", o)
		}
	})
}

// The login of another account finds no object, which the test imitates by moving them away.
func TestDestroyThatFindsNoObject(t *testing.T) {
	const warning = "the destroy has found none of its objects"
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, inStateFile)
		f.Write(t, "logical.tf", `resource "terraform_data" "a" {}`)
		f.Must(t, 0, "apply")
		applied := string(f.Backend.State(t))
		harness.Remove(t, f.Files+"/first")
		o := f.Must(t, 0, "destroy")
		if harness.WantChanges(t, o, result.Changes{Destroy: 2, NotFound: 1}); strings.Contains(o.Stderr, warning) {
			t.Errorf("it warns although it has found an object\n%s", o)
		}

		harness.Overwrite(t, f.Backend.(stateFile).path, applied)
		wantText(t, wantPlainPlan(t, f, hasChanges), "Plan: 2 to add")
		key := "--plan-key-file=" + f.PlanKey(t)
		hash := f.Must(t, 0, "plan", "--destroy", key).Result.Plan.Hash
		for _, flags := range [][]string{nil, {"--expect-plan", hash, key}} {
			harness.Overwrite(t, f.Backend.(stateFile).path, applied)
			o = f.Must(t, 0, "destroy", flags...)
			harness.WantChanges(t, o, result.Changes{Destroy: 1, NotFound: 2})
			wantText(t, o.Stderr, warning)
		}
	})
}

func TestLocalDestroyThatFindsNoObjectNamesTheVersionBefore(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		newest := regexp.MustCompile(`version \d+`).FindString(f.Must(t, 0, "apply", "--var=second=false").Stdout)
		harness.Remove(t, f.Files+"/first")
		o := f.Must(t, 0, "destroy")
		wantText(t, o.Stdout+o.Stderr, "0 destroyed, 1 not found", "restore the backup "+newest+": statesrv restore")
	})
}
