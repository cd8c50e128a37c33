//go:build integration

package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func (s *site) track() {
	s.Helper()
	if out, err := exec.Command("sh", "-ec", `cd "$0"; git init -q; git add .`, s.dir).CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
}

func TestLaunchedRunsTakeNoDefaultInPlaceOfTheSecret(t *testing.T) {
	const config = `
variable "size" { default = "small" }
resource "terraform_data" "a" { input = var.size }`
	for name, root := range map[string]string{"a folder": "-f DIR", "a module": "--module DIR"} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, tools.AnyRuntime(t), config)
			s.launch(0, "apply --image stock "+root)
			s.secret("values", "TF_VAR_size", "large")
			s.launch(2, "refresh --env-from-secret values", "--pass-env TF_VAR_size")
			s.launch(2, "destroy --env-from-secret values", "--pass-env TF_VAR_size")
			s.wantResources(1)
			s.launch(0, "destroy --env-from-secret values --pass-env TF_VAR_size", "1 destroyed")
		})
	}
}

func TestUploadFromARepositoryTakesNoEmptyAnswerOfGit(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "commit" { default = "" }
resource "terraform_data" "a" {
  count = var.commit == "" ? 1 : 0
  provisioner "local-exec" { command = "echo $(git rev-parse HEAD)" }
}`)
	s.launch(0, "plan --image stock -f DIR") // without a repository, the bare answer is empty too
	s.track()
	s.launch(2, "apply --image stock -f DIR", "main.tf:5 asks git")
	s.launch(0, "apply --image stock -f DIR --var commit=abc")
}

func TestValuesOfAnotherEnvironmentAreNotStored(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "name" {}
output "name" { value = var.name }`)
	s.track()
	s.write("prod.tfvars", `name = "prod"`)
	s.write("stage.tfvars", `name = "secret-of-stage"`)
	s.launch(0, "apply --image stock -f DIR --var-file DIR/prod.tfvars", `name = "prod"`)
	if kept := s.kept(); strings.Contains(kept, "secret-of-stage") || !strings.Contains(kept, `name = "prod"`) {
		t.Errorf("the record has\n%s", kept)
	}
}

func TestRepeatedRunFromGitIsOnTheSameBranch(t *testing.T) {
	s, repos := newSite(t, tools.AnyRuntime(t), ""), gittest.New(t)
	seen := filepath.Join(t.TempDir(), "seen")
	repos.Commit("repo", map[string]string{"main.tf": `resource "terraform_data" "a" {
  triggers_replace = timestamp()
  provisioner "local-exec" { command = "echo $(git rev-parse --abbrev-ref HEAD) $(git rev-list --count HEAD) >>` + seen + `" }
}`})
	repos.Git("repo", "branch", "release")
	server, trust := gittest.HTTPS(t, repos.Handler())
	s.env = append(s.env, trust, gitsource.EnvToken+"="+gittest.Token)
	s.launch(0, "apply --image stock --root git::"+server+"/repo?ref=release")
	repos.Git("repo", "branch", "-f", "release", repos.Commit("repo", nil))
	s.launch(0, "apply --recorded --replace terraform_data.a")
	if got, _ := os.ReadFile(seen); string(got) != "release 1\nrelease 1\n" {
		t.Errorf("the two runs have seen %q", got)
	}
}

func TestUntrackedSettingsOfTheBackendAreNoPrivateFile(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
terraform {
  backend "local" {}
}
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "true" }
}`)
	s.track()
	s.write("backend.tfvars", `path = "/states/prod"`)
	s.launch(0, "plan --dry-run --image stock -f DIR --backend-config DIR/backend.tfvars", "path=/states/prod")
}

func TestHugeConfigurationGetsTheRefusalOfItsSize(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), "")
	s.check(os.Truncate(filepath.Join(s.dir, "main.tf"), 2<<30))
	s.launch(2, "plan --image stock -f DIR", "it has more than 512 MiB")
}
