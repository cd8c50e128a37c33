//go:build integration

package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// The reader is in another namespace, and has only the rights that docs/reference/stacks.md names.
func TestReaderOfTheGuideShowsNoPassword(t *testing.T) {
	eachRuntime(t, `
output "network" { value = "10.0.0.0/16" }
output "login" {
  value     = "s3cret-value"
  sensitive = true
}`, func(s *site) {
		s.launch(0, "apply --image stock -f DIR")
		example, err := os.ReadFile(filepath.Join(tools.Root(s), "examples", "reader", "main.tf"))
		s.check(err)
		server := kubetest.Shared(s)
		login := server.Kubeconfig(s, s.object.Namespace, []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "list"}}})
		root := strings.Replace(string(example), "in_cluster_config = true", fmt.Sprintf("config_path = %q\nnamespace = %q", login, s.object.Namespace), 1)
		reader := newSiteOn(s.T, server, tools.Runtime{Path: s.runtime}, root+`resource "terraform_data" "user" { input = data.terraform_remote_state.network.outputs.login }`)
		reader.launch(0, "plan --image stock -f DIR --var suffix="+naming.Suffix(s.object))
		if comment := reader.newPerson().wantSaid("captf plan show prod -o markdown", 0, "10.0.1.0/24", "terraform_data.user"); strings.Contains(comment+reader.log, "s3cret") {
			s.Errorf("the password is shown:\n%s", reader.log)
		}
	})
}
