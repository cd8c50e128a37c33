//go:build privileged

package wrap

import (
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
)

// The account has the shipped Role and ConfigMaps, and may not list CRDs.
func TestRetryWithAThousandCreatesLeft(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], scriptRepo("s3", `
variable "api" {}
provider "kubernetes" {
  host     = var.api
  insecure = true
  token    = file("/var/run/secrets/kubernetes.io/serviceaccount/token")
}
resource "kubernetes_config_map_v1" "many" {
  count = 1000
  metadata {
    namespace = file("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
    name      = "many-${count.index}"
  }
}`))
	s.useMirror(tools.Providers(t))
	s.grant("deployer", rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}})
	s.env = append(s.env, "TF_VAR_api="+s.server.Config().Host)
	made := func() int {
		list, err := s.client.CoreV1().ConfigMaps(s.namespace).List(t.Context(), metav1.ListOptions{})
		s.check(err)
		return len(list.Items)
	}
	script := opening("s3") + "$TF apply -auto-approve"
	killed := s.start(script)
	killed.await("three objects", func() bool { return made() >= 3 })
	killed.kill()
	s.run(0, script).isProtected()
	if n := made(); n != 1000 {
		t.Errorf("%d objects exist", n)
	}
}
