//go:build integration

package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// read runs a command of captf as somebody who may only read.
func (s *site) read(code int, command string, says ...string) string {
	s.Helper()
	reader := kubetest.Shared(s).Kubeconfig(s, s.object.Namespace, []rbacv1.PolicyRule{
		{APIGroups: []string{"", "batch"}, Resources: []string{"secrets", "jobs", "pods"}, Verbs: []string{"get", "list"}},
	})
	return s.captf(reader, code, command, says...)
}

// captf runs the program as the user of a kubeconfig.
func (s *site) captf(kubeconfig string, code int, command string, says ...string) string {
	s.Helper()
	args := append(strings.Split(command, " "), "-n", s.object.Namespace, "--kubeconfig", kubeconfig)
	cmd := exec.CommandContext(s.Context(), tools.Build(s, "./cmd/captf"), args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		s.Fatalf("captf %s: %v, want exit %d\n%s", command, err, code, out)
	}
	for _, text := range says {
		if !strings.Contains(string(out), text) {
			s.Errorf("captf %s does not say %q:\n%s", command, text, out)
		}
	}
	return string(out)
}

// wantHidden fails if the text, the screen, the log or any Secret but an upload has a value that begins with hidden-.
func (s *site) wantHidden(text string) {
	s.Helper()
	text += s.screen.String() + s.log
	secrets, err := s.client.CoreV1().Secrets(s.object.Namespace).List(s.Context(), metav1.ListOptions{LabelSelector: "!" + naming.LabelManaged})
	s.check(err)
	for _, secret := range secrets.Items {
		for _, value := range secret.Data {
			text += string(value)
		}
	}
	if strings.Contains(text, "hidden-") {
		s.Errorf("a secret is shown:\n%s", text)
	}
}

func TestReviewerSeesOrdinaryValues(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "private_subnets" { default = ["10.0.1.0/24"] }
variable "authorized_networks" { default = ["0.0.0.0/0"] }
variable "db_password" { default = "hidden-1" }
variable "session_id" { default = "hidden-2" }
variable "unused_token" { default = "" }
variable "partition_key" {
  default   = "customer"
  sensitive = false
}
variable "inner_key" {
  default   = "hidden-3"
  sensitive = false
}
variable "private_zone" {
  default   = "hidden-4"
  sensitive = true
}
module "inner" {
  source = "./inner"
  value  = var.inner_key
}
resource "terraform_data" "a" {
  input = [var.private_subnets, var.authorized_networks, var.db_password, var.session_id, var.partition_key, var.inner_key, nonsensitive(var.private_zone)]
}`)
	s.check(os.Mkdir(filepath.Join(s.dir, "inner"), 0o700))
	s.write("inner/main.tf", `variable "value" { sensitive = true }`)
	shown := []string{"10.0.1.0/24", "0.0.0.0/0", "customer", "sensitive = false: db_password, session_id\n"}
	hash := s.launch(0, "plan --image stock -f DIR", shown...)
	s.wantHidden(s.read(0, "plan show tc/prod --hash "+hash[:len("p3:")+8], shown...))
	s.read(1, "plan show tc/prod --hash p3:", "no such plan")
	s.read(2, "plan show tc/prod --hash "+hash+"\r", `\r"`)
}

func TestEveryApplyShowsItsDiff(t *testing.T) {
	eachRuntime(t, `
variable "size" {}
variable "api_token" { default = "hidden-1" }
resource "terraform_data" "disk" { input = { size = var.size, token = var.api_token } }`, func(s *site) {
		const apply = "apply --image stock -f DIR --var size="
		s.launch(0, apply+"small", "terraform_data.disk will be created", `"small"`, "1 added")
		s.wantHidden("")
		if strings.Contains(s.log, "small") {
			s.Errorf("the log has values:\n%s", s.log)
		}
		s.launch(0, apply+"large --diff=false", "1 changed")
		s.launch(0, apply+"large", "no changes")
		s.read(0, "plan show tc/prod", "will be created", "applied by job "+s.ran[0].Name)
	})
}

func TestPlannedStackIsDestroyedWithoutItsRoot(t *testing.T) {
	eachRuntime(t, oneDisk, func(s *site) {
		s.launch(0, "plan --image stock -f DIR")
		s.launch(0, "destroy", "nothing is left")
		if s.state() != nil {
			s.Error("the state is left")
		}
	})
}

func TestOutputsOfAnEncryptedState(t *testing.T) {
	s := newSite(t, tools.Runtime{Name: "tofu", Path: tools.Bin(t, "tofu")}, `
variable "zone" {}
output "zone" { value = var.zone }
output "key" {
  value     = "hidden-1"
  sensitive = true
}`)
	s.env = []string{`TF_ENCRYPTION=key_provider "pbkdf2" "k" {
  passphrase = "correct-horse-battery-staple"
  iterations = 200000
}
method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
state { method = method.aes_gcm.m }`}
	const apply = "apply --image stock -f DIR --pass-env TF_ENCRYPTION --var zone="
	s.launch(0, "plan --image stock -f DIR --pass-env TF_ENCRYPTION --var zone=north")
	s.write("terraform.tfstate", `{"version":4,"serial":5,"lineage":"local","resources":[{}]}`)
	s.launch(2, apply+"north", "create everything again") // although the plan has left a state that cannot be read
	s.check(os.Remove(filepath.Join(s.dir, "terraform.tfstate")))
	s.launch(0, apply+"north", `zone = "north"`, "key = (sensitive)")
	s.wantHidden(s.read(0, "output tc/prod -o json", `"north"`, `"key" is left out`))

	s.read(1, "output tc/prod key", "state pull as terraform.tfstate")
	bare := exec.CommandContext(t.Context(), s.runtime, "output", "-raw", "key")
	bare.Dir = t.TempDir()
	bare.Env = s.env
	s.check(os.WriteFile(filepath.Join(bare.Dir, "terraform.tfstate"), []byte(s.read(0, "state pull tc/prod")), 0o600))
	out, err := bare.CombinedOutput()
	if string(out) != "hidden-1" {
		t.Errorf("the advice leads to %v: %s", err, out)
	}

	secrets := s.client.CoreV1().Secrets(s.object.Namespace)
	old, err := secrets.Get(t.Context(), ownoutputs.SecretName(naming.Suffix(s.object)), metav1.GetOptions{})
	s.check(err)
	s.launch(0, apply+"south", `zone = "south"`)
	old.ResourceVersion = ""
	_, err = secrets.Update(t.Context(), old, metav1.UpdateOptions{}) // as if an older runner had applied
	s.check(err)
	s.read(1, "output tc/prod zone", "launch drift")
	s.launch(0, "drift --pass-env TF_ENCRYPTION")
	s.read(0, "output tc/prod zone", "south")
}
