//go:build integration

package launch

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

const called = `
variable "size" { default = "the-default" }
variable "token" {
  default   = null
  ephemeral = true
}
resource "terraform_data" "disk" { input = var.size }
resource "terraform_data" "login" { input = "hunter2-hunter2" }
output "size" { value = terraform_data.disk.input }
output "password" {
  value     = terraform_data.login.input
  sensitive = true
}
`

func (s *site) wantOutputs(names ...string) {
	s.Helper()
	if got := slices.Sorted(maps.Keys(s.state().Outputs)); !slices.Equal(got, names) {
		s.Errorf("the outputs are %q, want %q", got, names)
	}
}

func TestNothingToRepeat(t *testing.T) {
	eachRuntime(t, called, func(s *site) {
		s.launch(2, "drift", "--image is missing")
		outside := s.TempDir()
		s.check(os.WriteFile(filepath.Join(outside, "a.tfvars"), []byte("size = <<-EOT\n  large\n  EOT\ntoken = \"only-once\"\n"), 0o600))
		s.check(os.WriteFile(filepath.Join(outside, "rc"), []byte("# only-once\n"), 0o600))
		s.launch(0, "apply --image mine:1 --module DIR --output-name size --output-name password --var-file "+outside+"/a.tfvars --cli-config "+outside+"/rc",
			`size = "large\n"`, "password = (sensitive)")
		if kept := s.kept(); !strings.Contains(kept, "large") || strings.Contains(kept, "only-once") {
			s.Errorf("the record has\n%s", kept)
		}

		s.launch(0, "drift --fail-on-drift", "no drift", "had a value for token")
		if image := s.ran[len(s.ran)-1].Spec.Template.Spec.Containers[0].Image; image != "mine:1" {
			s.Errorf("the image is %s", image)
		}
		s.launch(5, "drift --fail-on-drift --var size=small", "1 to update")
		s.launch(2, "apply", "name the root with -f, --root or --module")

		s.launch(0, "plan --module DIR --dry-run", "had a value for size, token")

		// So it is after an apply by a launcher that kept no record.
		s.check(s.client.CoreV1().Secrets(s.object.Namespace).Delete(s.Context(), naming.AppliedSecret(naming.Suffix(s.object)), metav1.DeleteOptions{}))
		s.launch(0, "refresh --image mine:1 --module DIR")
		s.wantOutputs("password", "size")
	})
}

func TestUnnamedOutputsHideOnlyTheSecretOnes(t *testing.T) {
	eachRuntime(t, called, func(s *site) {
		s.launch(0, "plan --image mine --module DIR", `"the-default"`)
		shown := s.screen.String()
		s.launch(0, "apply --image mine --module DIR")
		s.write("main.tf", `output "size" { value = 1 }`)
		s.launch(0, "plan --module DIR", "2 to delete")
		if shown += s.screen.String(); strings.Contains(shown, "hunter2") {
			s.Errorf("a diff has the password:\n%s", shown)
		}
	})
}

func TestWhatMustNotBeKeptEndsTheRecord(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], called)
	for _, flags := range []string{"--keep-root=false", "--var-file DIR/secret.tfvars"} {
		s.launch(0, "apply --image stock -f DIR")
		if s.kept() == "" {
			t.Fatal("there is no record")
		}
		s.write("secret.tfvars", `token = "only-once"`)
		s.launch(0, "apply --image stock -f DIR "+flags)
		if kept := s.kept(); kept != "" {
			t.Errorf("after %s the record has\n%s", flags, kept)
		}
		s.check(os.Remove(filepath.Join(s.dir, "secret.tfvars")))
	}
}
