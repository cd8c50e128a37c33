//go:build matrix

package report

import (
	"os"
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

func TestFailureHidesWhatTheStateMarks(t *testing.T) {
	t.Parallel()
	for _, runtime := range tools.Releases(t) {
		t.Run(runtime.String(), func(t *testing.T) {
			t.Parallel()
			f, _ := harness.ClusterFixture(t, runtime.Runtime)
			failsQuoting(t, f, "init apply")
		})
	}
	t.Run("another backend", func(t *testing.T) {
		t.Parallel()
		failsQuoting(t, harness.New(t, tools.AnyRuntime(t), harness.NewOpaque), "init apply state-pull")
	})
}

// failsQuoting runs an apply whose errors quote three secrets that it has made, and a name that only looks like one.
func failsQuoting(t *testing.T, f *harness.Fixture, steps string) {
	f.Mirror = tools.Providers(t)
	f.Write(t, "main.tf", `variable "files" {}
resource "random_bytes" "a" { length = 12 }
resource "tls_private_key" "a" { algorithm = "ED25519" }
resource "random_id" "a" { byte_length = 12 }
resource "terraform_data" "a" { input = { marked = [sensitive(random_id.a.hex)], secret_name = "db-login" } }
locals {
  quoted = [random_bytes.a.hex, split("\n", tls_private_key.a.private_key_pem)[1], terraform_data.a.input.marked[0], terraform_data.a.input.secret_name]
}
resource "terraform_data" "tell" {
  provisioner "local-exec" { command = "echo ${join(" ", slice(local.quoted, 0, 3))} >${var.files}/secrets" }
}
resource "local_file" "a" {
  depends_on = [terraform_data.tell]
  filename   = "a"
  source     = "/dev/null/${join(",", local.quoted)}"
}`)
	o := f.Must(t, result.ExitFailed, "apply")
	if o.Steps() != steps || !strings.Contains(o.Result.Error.Tail, "(sensitive),(sensitive),(sensitive),db-login") {
		t.Errorf("want the steps %q, and only the name\n%s", steps, o)
	}
	secrets, err := os.ReadFile(f.Files + "/secrets")
	if err != nil {
		t.Fatal(err)
	}
	for secret := range strings.FieldsSeq(string(secrets)) {
		if strings.Contains(o.Raw, secret) {
			t.Errorf("the result has %s:\n%s", secret, o.Raw)
		}
	}
}
