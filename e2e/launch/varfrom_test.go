//go:build integration

package launch

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestOutputKeepsItsTypeAndItsSecret(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	p, list := s.withStacks(`
output "shape" { value = { ports = [80, 443], open = true, text = "$${not} a template" } }
output "login" {
  value     = "s3cret-value"
  sensitive = true
}`)
	filetest.Put(t, p.cwd+"/other/main.tf", `
variable "shape" {}
variable "login" { sensitive = true }
variable "token" { ephemeral = true }
resource "terraform_data" "user" { triggers_replace = var.login }
output "got" { value = var.shape }`)
	list("net: , app: {file: other, var-from: [shape=net.shape, login=net.login, token=net.login]}")
	p.wantSaid("captf launch apply net --auto-approve", 0)
	said := p.wantSaid("captf launch apply app --auto-approve", 0, `got = {"open":true,"ports":[80,443],"text":"${not} a template"}`)
	if strings.Contains(said+s.log, "s3cret") {
		t.Errorf("the password is shown:\n%s%s", said, s.log)
	}
	p.wantSaid("captf status app", 0, ":\n  captf launch apply app\n")
	p.wantSaid("captf launch drift app", 0, "no drift")

	t.Log("the record has all values but the ephemeral one")
	p.wantSaid("captf launch destroy net --auto-approve", 0)
	p.wantSaid("captf launch destroy app --auto-approve", 1, "token=net.login", "apply net first", "--var can give it")
	p.wantSaid("captf launch destroy app --auto-approve --var token=any", 0, "1 destroyed")
}
