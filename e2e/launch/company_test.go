//go:build integration

package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/attachment"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

func TestInputsOfTerragruntAreNotLost(t *testing.T) {
	eachRuntime(t, `
variable "n" { default = 1 }
resource "terraform_data" "server" { count = var.n }`, func(s *site) {
		s.write("terragrunt.hcl", "inputs = { n = 3, undeclared = 1 }\n")
		s.launch(0, "apply --image stock -f DIR --var n=3", "terragrunt.hcl is not read", "3 added")
		for _, command := range []string{"plan -f DIR", "apply -f DIR", "apply --root DIR"} {
			s.launch(2, command, "nothing but its inputs sets n", "to move in")
		}
		s.write("terraform.tfvars", "n = 3\n")
		s.launch(0, "plan -f DIR", "no changes")
		s.check(os.Remove(filepath.Join(s.dir, "main.tf")))
		s.launch(2, "plan -f DIR", "to move in")
		s.launch(2, "plan --root DIR", "to move in")
	})
}

func TestMissingCLIConfigIsNamed(t *testing.T) {
	eachRuntime(t, firstFile, func(s *site) {
		// The image's mirror has only another provider, so that init asks no registry.
		mirror := s.TempDir()
		s.check(os.MkdirAll(filepath.Join(mirror, "example.test/captf/other"), 0o700))
		s.env = []string{"CAPTF_PROVIDERS=" + mirror}
		config := filepath.Join(s.TempDir(), "company.tfrc")
		s.check(os.WriteFile(config, fmt.Appendf(nil, "provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", tools.Mirror(s)), 0o600))
		s.launch(0, "apply --image stock -f DIR --var files="+s.TempDir()+" --cli-config "+config)
		s.launch(1, "drift", "lacks the --cli-config of the last apply")
		s.launch(0, "drift --cli-config "+config)
		if strings.Contains(s.screen.String(), "--cli-config") {
			s.Errorf("the flag was given:\n%s", s.screen)
		}
	})
}

func TestLongDiffIsShownWhole(t *testing.T) {
	eachRuntime(t, `
resource "terraform_data" "a" {
  count = 100
  input = join("\n", [for i in range(60) : format("%0100d", i)])
}`, func(s *site) {
		p := s.newPerson()
		const lastLine = "+ output = (known after apply)"
		s.launch(0, "plan --image stock -f DIR")
		if n := strings.Count(s.screen.String(), lastLine); n != 100 {
			s.Errorf("the launch shows %d changes", n)
		}
		p.wantSaid("captf plan show prod | grep -c -F '"+lastLine+"'", 0, "100")
		wantCount := func(command string) {
			said, _ := p.paste(command + " | grep -v 0000000000")
			want := fmt.Sprintf("leaves out %d of 100 changes", 100-strings.Count(said, "(known after apply)\n    }"))
			if !strings.Contains(said[:400], want) {
				s.Errorf("%s does not begin with %q", command, want)
			}
		}
		wantCount("captf plan show prod -o markdown")
		s.check(s.client.CoreV1().Secrets(s.object.Namespace).Delete(s.Context(), attachment.Diff(naming.PlanSecret(s.ran[0].Name)), metav1.DeleteOptions{}))
		wantCount("captf plan show prod")
	})
}

func TestManualsPatchMountsTheCompanysCA(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], `resource "terraform_data" "a" {}`)
	page, err := os.ReadFile(filepath.Join(tools.Root(t), "docs/modules.md"))
	s.check(err)
	_, rest, _ := strings.Cut(string(page), "```yaml\n")
	patch, _, _ := strings.Cut(rest, "```")
	s.write("ca.yaml", patch)
	s.launch(0, "plan --image stock -f DIR --job-patch DIR/ca.yaml --dry-run", "mountPath: /company-ca")
}
