//go:build matrix

package review

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func wantDrift(t *testing.T, o harness.Outcome, steps string, want ...result.Change) {
	t.Helper()
	if d := o.Result.Drift; d.Detected != (len(want) > 0) || !slices.Equal(d.Resources, want) || o.Steps() != steps {
		t.Errorf("want %v after %s\n%s", want, steps, o)
	}
	if strings.Contains(o.Stdout, "Apply complete!") || strings.Contains(o.Stdout, "Plan: ") || strings.Contains(o.Stdout, "Drift detected") {
		t.Errorf("the log has a summary of the runtime\n%s", o)
	}
}

const (
	onePlan   = "init plan"
	refreshed = "init plan state-pull apply-refresh-only"
)

func TestDriftSavesNewOutputs(t *testing.T) {
	eachRelease(t, tools.CurrentReleases(t), `
resource "local_file" "made" {
  filename = "made"
  content  = "x"
}
data "local_file" "read" { filename = "read" }
output "made" { value = local_file.made.id }
output "read" { value = upper(data.local_file.read.content) }
`, func(t *testing.T, f *harness.Fixture) {
		f.Write(t, "read", "before")
		f.Must(t, 0, "apply")
		wantDrift(t, f.Must(t, 0, "drift"), onePlan)

		f.Write(t, "read", "after")
		wantDrift(t, f.Must(t, 0, "drift"), refreshed)
		wantText(t, string(f.Backend.State(t)), `"after"`, `"AFTER"`)

		if err := os.Remove(filepath.Join(f.Config, "made")); err != nil {
			t.Fatal(err)
		}
		missing := result.Change{Address: "local_file.made", Action: "create"}
		f.Write(t, "read", "later")
		wantDrift(t, f.Must(t, 0, "drift"), refreshed, missing)
		wantText(t, string(f.Backend.State(t)), `"LATER"`)
		f.WantState(t)
		wantDrift(t, f.Must(t, 0, "drift"), onePlan, missing)
		f.Must(t, 0, "refresh")
	})
}

func TestDriftKeepsAnApproval(t *testing.T) {
	eachRelease(t, tools.CurrentReleases(t), `resource "terraform_data" "a" {}`, func(t *testing.T, f *harness.Fixture) {
		f.Must(t, 0, "apply")
		before := f.Backend.State(t)
		f.Write(t, "main.tf", "resource \"terraform_data\" \"b\" {}\nmoved {\n  from = terraform_data.a\n  to = terraform_data.b\n}\noutput \"new\" { value = 1 }")
		hash := f.Must(t, 0, "plan").Result.Plan.Hash
		if wantDrift(t, f.Must(t, 0, "drift"), onePlan); !bytes.Equal(f.Backend.State(t), before) {
			t.Error("the check has written the state")
		}
		f.Must(t, 0, "apply", "--expect-plan", hash)
	})
}

func TestDriftOfAProtectedResource(t *testing.T) {
	eachRelease(t, tools.CurrentReleases(t), `
variable "generation" { default = 1 }
resource "terraform_data" "a" {
  triggers_replace = var.generation
  lifecycle { prevent_destroy = true }
}`, func(t *testing.T, f *harness.Fixture) {
		f.Must(t, 0, "apply")
		wantDrift(t, f.Must(t, 0, "drift", "--var", "generation=2"), onePlan, result.Change{Address: "terraform_data.a", Action: "replace"})
		f.Must(t, 1, "plan", "--var", "generation=2")
	})
}

func TestDriftWithAnEphemeralResource(t *testing.T) {
	tofu := tools.Default(t, "tofu")
	f := with(t, harness.New(t, tofu.Runtime, harness.NewLocal), `
ephemeral "random_password" "p" { length = 8 }
resource "local_file" "made" {
  filename = "made"
  content  = "x"
}
output "made" { value = local_file.made.id }`)
	f.Must(t, 0, "apply")
	wantDrift(t, f.Must(t, 0, "drift"), onePlan)
	f.Write(t, "made", "changed")
	wantDrift(t, f.Must(t, 0, "drift"), refreshed, result.Change{Address: "local_file.made", Action: "create"})
	if tofu.Since("tofu", "1.12") {
		f.Must(t, 0, "refresh")
		return
	}
	wantText(t, f.Must(t, 1, "refresh").Result.Error.Tail, "OpenTofu "+tofu.Version.String()+" cannot refresh")
}
