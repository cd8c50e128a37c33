//go:build matrix

package review

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// The names mislead: only the marks tell which output is the secret.
const upstream = `
variable "n" {}
output "slack_webhook" {
  value     = "hunter2-${var.n}"
  sensitive = true
}
output "private_subnet_ids" { value = ["subnet-${var.n}"] }
`

const reader = `
data "terraform_remote_state" "up" {
  backend = "kubernetes"
  config  = { secret_suffix = %q, namespace = %q, config_path = %q }
}
locals { up = data.terraform_remote_state.up.outputs }
resource "terraform_data" "a" { input = jsonencode({ hook = local.up.slack_webhook, subnets = local.up.private_subnet_ids }) }
output "subnet" { value = local.up.private_subnet_ids[0] }
`

func TestDiffHidesTheSensitiveOutputsOfAnotherStack(t *testing.T) {
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		up, k := harness.ClusterFixture(t, runtime)
		with(t, up, upstream)
		down, kept := harness.ClusterFixture(t, runtime)
		with(t, down, fmt.Sprintf(reader, k.Suffix, k.Object.Namespace, k.Kubeconfig))
		jobs := 0
		run := func(op string, shown ...string) {
			t.Helper()
			jobs++
			o := down.Must(t, 0, op, fmt.Sprint("--job-name=job-", jobs), "--job-uid="+harness.JobUID)
			var diff string
			switch op {
			case "plan":
				diff = string(kept.Read(t, o.Result.Plan.Review).Data["diff"])
			case "drift":
				diff = string(kept.Read(t, o.Result.Drift.Review).Data["diff"])
			}
			wantText(t, diff, shown...)
			if strings.Contains(diff+o.String(), "hunter2") || strings.Contains(o.Stderr, "cannot tell which") {
				t.Errorf("%s shows a secret, or has not read the marks\n%s\n%s", op, diff, o)
			}
		}
		up.Must(t, 0, "apply", "--var=n=1")
		run("plan", `"(sensitive)"`, `"subnet-1"`)
		run("apply")

		up.Must(t, 0, "apply", "--var=n=2")
		run("drift", `"(sensitive)" -> "(sensitive)"`, `"subnet-1"`, `"subnet-2"`)
		// The check has saved what the data source has read, so only the resource still has the old secret.
		run("plan", `"(sensitive)" -> "(sensitive)"`, `"subnet-1"`, `"subnet-2"`)
		run("apply")

		// Now only the state's data source says what the old secret is.
		up.Must(t, 0, "apply", "--var=n=3")
		down.Write(t, "main.tf", "")
		run("plan", "will be destroyed", `"(sensitive)"`, `"subnet-2"`)
	})
}
