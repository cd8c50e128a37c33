//go:build matrix

package report

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// No plan shows a password that the apply generates, so the runner learns of it only after the failure.
func TestFailureHidesAGeneratedPassword(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct{ resource, shown string }{
		"a provisioner with a part of it": {`resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo ${substr(random_password.p.result, 0, 8)}; exit 3" }
}`, "exit status 3"},
		"a provider": {`resource "local_file" "a" {
  filename = "/dev/null/${random_password.p.result}/a"
  source   = "/dev/null/${random_password.p.result}"
}`, "not a directory"},
		"a provisioner without it": {`resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo the cause; exit 3" }
}`, "Output: the cause"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, k := harness.ClusterFixture(t, tools.AnyRuntime(t))
			f.Mirror = tools.Providers(t)
			f.Write(t, "main.tf", `variable "files" {}
resource "random_password" "p" {
  length           = 12
  min_special      = 12
  override_special = "_"
}
`+row.resource)
			o := f.Must(t, result.ExitFailed, "apply", "--job-name=job", "--event-object=batch/v1/Job/"+k.Object.Namespace+"/job/"+harness.JobUID)
			events, err := k.Server.Clientset().CoreV1().Events(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
			if err != nil || !strings.Contains(events.String(), "StepFailed") {
				t.Fatalf("no event of the failure: %v", err)
			}
			if seen := o.Raw + events.String(); strings.Contains(seen, "____") || !strings.Contains(o.Raw, row.shown) {
				t.Errorf("want %q, and no password:\n%s", row.shown, seen)
			}
		})
	}
}
