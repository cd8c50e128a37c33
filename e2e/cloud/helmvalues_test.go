//go:build matrix

package cloud

import (
	"fmt"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

const secretValues = `
variable "day" {}
variable "pw" { sensitive = true }
variable "zone" { default = "production" }
provider "helm" { kubernetes = { config_path = %q } }
resource "helm_release" "a" {
  name      = "a"
  namespace = %q
  chart     = "./chart"
  values = [
    "tier: plain-gold",
    yamlencode({
      day = var.day, zone = var.zone, greeting = "written-here", dsn = var.pw, pin = sensitive("tiny")
      hook = sensitive(trimspace(file("hook.txt"))), account = sensitive(jsonencode({ id = "hunter2hunter2-nested" }))
    }),
  ]
}
resource "terraform_data" "b" { input = "${var.zone}-${var.day}" }`

func TestSecretThatHelmRepeatsIsHidden(t *testing.T) {
	s := newState(t, tools.AnyRuntime(t).Name, "")
	namespace := s.kube.Object.Namespace
	access := s.kube.Server.Kubeconfig(t, namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	s.Write(t, "main.tf", fmt.Sprintf(secretValues, access, namespace))
	s.Backend = harness.NewLocal(t, s.Fixture) // it prints the diff
	s.Write(t, "hook.txt", "https://hooks.test/"+planted+"\n")
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/NOTES.txt", `Call {{ .Values.hook }}{{ if eq .Values.day "tue" }}{{ fail .Values.hook }}{{ end }}`)
	s.Must(t, 0, "apply", "--var=day=mon", "--var=pw="+planted+"-old")

	o := s.Must(t, result.ExitFailed, "apply", "--var=day=tue", "--var=pw="+planted+"-new", "--keep-diff")
	if strings.Contains(o.String(), planted) || strings.Contains(o.String(), "tiny") {
		t.Errorf("a secret is shown\n%s", o)
	}
	for _, ordinary := range []string{`"plain-gold"`, `"written-here"`, `"production-mon" -> "production-tue"`, "execution error"} {
		if !strings.Contains(o.String(), ordinary) {
			t.Errorf("%s is not shown\n%s", ordinary, o)
		}
	}
}
