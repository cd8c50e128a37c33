//go:build matrix

package input

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const writesFiles = `
variable "env" {}
variable "last" { default = "" }
resource "local_file" "each" {
  for_each = { kubeconfig = var.env, new = var.env, "last.auto.tfvars" = "last = \"${var.env}\"" }
  filename = each.key
  content  = each.value
}
resource "local_sensitive_file" "a" {
  filename = abspath("${path.module}/keys/token")
  content  = var.env
}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo ${var.env} >by-a-script" }
}
`

func TestApplyWritesBackTheFilesThatItsStateNames(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		dir := filetest.Tree(t, map[string]string{
			"main.tf": writesFiles, "kubeconfig": "old", "keys/token": "old", "by-a-script": "old", "last.auto.tfvars": "",
		})
		stage, _ := harness.ClusterFixture(t, runtime)
		prod := harness.New(t, runtime, harness.NewOpaque)
		stage.Mirror, prod.Mirror = tools.Providers(t), tools.Providers(t)
		flags := func(env string, more ...string) []string {
			return append(more, "--var=env="+env, "--root", dir, "--config", t.TempDir(), "--module", naming.ModulePath)
		}
		wantFiles := func(env string) {
			t.Helper()
			for name, want := range map[string]string{"kubeconfig": env, "keys/token": env, "by-a-script": "old", "last.auto.tfvars": ""} {
				harness.WantFile(t, filepath.Join(dir, name), want)
			}
			harness.WantGone(t, filepath.Join(dir, "new"))
		}

		o := stage.Must(t, 0, "apply", flags("stage")...)
		wantFiles("stage")
		harness.CheckText(t, o.Stderr, []string{`files="by-a-script, last.auto.tfvars, new"`})
		if o.Steps() != "init apply" {
			t.Errorf("want no further command\n%s", o)
		}

		// Two stacks of one folder take turns, as with the bare runtime.
		key := "--plan-key-file=" + stage.PlanKey(t)
		hash := stage.Must(t, 0, "plan", flags("stage", key)...).Result.Plan.Hash
		prod.Must(t, 0, "apply", flags("prod")...)
		wantFiles("prod")
		// The bare runtime would apply its saved plan, and leave prod's kubeconfig to stage's next step.
		stage.Must(t, result.ExitPerson, "apply", flags("stage", key, "--expect-plan="+hash)...)
		stage.Must(t, 0, "apply", flags("stage")...)
		wantFiles("stage")
	})
}
