//go:build integration

package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestWhatBecameOfAPlan(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "size" { default = "small" }
resource "terraform_data" "disk" { input = var.size }
resource "terraform_data" "vm" { input = sensitive("private-${var.size}") }`)
	reader := kubetest.Shared(t).Kubeconfig(t, s.object.Namespace, []rbacv1.PolicyRule{
		{APIGroups: []string{"", "batch"}, Resources: []string{"secrets", "jobs", "pods"}, Verbs: []string{"list"}},
	})
	show := func(flags, says, lacks string) {
		t.Helper()
		args := append([]string{"plan", "show", "tc/prod", "-n", s.object.Namespace, "--kubeconfig", reader}, strings.Fields(flags)...)
		out, err := exec.CommandContext(t.Context(), tools.Build(t, "./cmd/captf"), args...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), says) || strings.Contains(string(out), lacks) {
			t.Errorf("plan show %s: %v, want %q and not %q in\n%s", flags, err, says, lacks, out)
		}
	}
	hash := s.launch(0, "plan --image stock -f DIR")
	show("", hash, "applied")
	s.write("broken.tf", "resource {")
	s.launch(1, "plan --image stock -f DIR")
	show("-o markdown", "a later plan has failed, in job "+s.ran[1].Name, "applied")

	s.check(os.Remove(filepath.Join(s.dir, "broken.tf")))
	s.launch(0, "apply --image stock -f DIR --approve "+hash)
	s.launch(0, "drift --var size=large", `"small" -> "large"`, "drift succeeded, and found differences: 2 to update")
	show("", "this plan was applied by job "+s.ran[2].Name, "large")
	show("--drift", `"small" -> "large"`, "private")
}
