//go:build integration

package launch

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestChangedOutputReachesItsReader(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	p, list := s.withStacks(`
variable "range" {}
output "cidr" { value = var.range }`)
	filetest.Put(t, p.cwd+"/other/main.tf", `
variable "cidr" {}
output "address" { value = cidrhost(var.cidr, 10) }`)
	const stacks = "app: {file: other, var-from: cidr=net.cidr}, net: {var: range=10.1.0.0/16}"
	list(stacks)
	p.wantSaid("captf launch apply --changed --auto-approve", 0, `[app] address = "10.1.0.10"`)

	list(strings.Replace(stacks, "10.1", "10.2", 1))
	approval := p.wantSaid("captf launch plan --changed 2>/dev/null", 0)
	name, hash, _ := strings.Cut(strings.TrimSpace(approval), "=")
	if name != "net" || strings.Contains(hash, "\n") {
		t.Fatalf("want one hash, for net, got\n%s", approval)
	}
	p.wantSaid("captf launch apply --approve app="+hash, 4, "app    failed")
	p.wantSaid("captf launch apply --approve net="+hash, 0, "read by app")
	p.wantSaid("captf launch apply --approve net="+hash, 0, "already-applied")
	p.wantSaid("captf launch apply --changed --auto-approve", 0, "net    unchanged", `[app] address = "10.2.0.10"`)
	p.wantSaid("captf stacks --changed", 0, "no stack has changed")
}
