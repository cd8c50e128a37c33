//go:build matrix

package cloud

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

const installedRoot = `
variable "env" { default = "%[4]s/prod" }
variable "password" {
  default   = %[1]q
  sensitive = true
}
provider "helm" { kubernetes = { config_path = %q } }
resource "helm_release" "a" {
  for_each      = toset(["same", "file", "hidden"])
  name          = each.key
  namespace     = %q
  chart         = "./chart"
  timeout       = 600
  values        = [each.key == "file" ? file("${var.env}.yaml") : "day: 1"]
  set           = [{ name = "size", value = "2" }]
  set_sensitive = [{ name = "password", value = var.password }]

  set_wo          = each.key == "hidden" ? [{ name = "token", value = uuid() }] : null
  set_wo_revision = each.key == "hidden" ? 1 : null
}
resource "terraform_data" "pause" {
  depends_on = [helm_release.a]
  provisioner "local-exec" { command = "test -e %s/go || sleep 600" }
}`

// The values of the release "file" change unseen, and the token of "hidden" is lost with the run.
func TestOnlyAReleaseWithThePlannedValuesIsSparedItsUpgrade(t *testing.T) {
	for _, runtime := range runtimes {
		t.Run(runtime, func(t *testing.T) {
			s := &helmSite{site: newState(t, runtime, "")}
			s.namespace = s.kube.Object.Namespace
			all := []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}}
			access := s.kube.Server.Kubeconfig(t, s.namespace, all)
			s.Write(t, "main.tf", fmt.Sprintf(installedRoot, planted, access, s.namespace, s.Files))
			s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
			s.Write(t, "chart/templates/all.yaml", `{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}"}}`)
			harness.Overwrite(t, s.Files+"/prod.yaml", "day: 1")
			l := s.Start(t, "apply", "--checkpoint=false")
			l.AwaitLong(t, "the installs have ended", func() bool { return harness.RestsAt(s.kube.Journal(t), "terraform_data.pause") })
			l.KillPod(t)
			harness.Overwrite(t, s.Files+"/go", "")
			harness.Overwrite(t, s.Files+"/prod.yaml", "day: 2")

			o := s.Must(t, 0, "apply", s.nextJob(t)...)
			got := strings.Join(slices.Sorted(maps.Keys(s.revisions(t))), " ")
			if got != "file.v1 file.v2 hidden.v1 hidden.v2 same.v1" || o.Result.Recovery.Found != 3 {
				t.Errorf("the revisions are %s\n%s", got, o)
			}
			if strings.Contains(string(s.kube.State(t)), `\"`+planted) {
				t.Error("a release's metadata, which plans print, has the password")
			}
		})
	}
}
