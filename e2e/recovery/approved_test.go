//go:build matrix

package recovery

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The create of a replacement fails after its delete, because its new name is taken.
func TestApprovalOutlastsAFailedReplacement(t *testing.T) {
	root := `variable "release" { default = "one" }` +
		configMaps("replaced", 1, "name", "replaced-${var.release}", "") +
		configMaps("updated", 1, "labels = { after = kubernetes_config_map_v1.replaced[0].metadata[0].uid }\nname", "updated", "")
	for _, release := range tools.Sample(t, tools.CurrentReleases(t)) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, release.Runtime, root)
			s.Must(t, 0, "apply")
			flags := []string{"--var", "release=two", "--plan-key-file", s.PlanKey(t)}
			flags = append(flags, "--expect-plan", s.Must(t, 0, "plan", flags...).Result.Plan.Hash)
			api := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace)
			obstacle := &corev1.ConfigMap{Name: "replaced-two-0"}
			if _, err := api.Create(t.Context(), obstacle, metav1.CreateOptions{}); err != nil {
				t.Fatal(err)
			}
			s.Must(t, result.ExitFailed, "apply", flags...)
			if err := api.Delete(t.Context(), obstacle.Name, metav1.DeleteOptions{}); err != nil {
				t.Fatal(err)
			}
			harness.WantChanges(t, s.Must(t, 0, "apply", flags...), result.Changes{Add: 1, Change: 1})
			s.wantConverged(t, 2)
		})
	}
}

// A local run finds the file that the first run has written, and a Job does not.
func TestApprovalOutlastsItsOwnLocalFile(t *testing.T) {
	for _, backend := range []string{"local", "kubernetes"} {
		t.Run(backend, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.AnyRuntime(t), harness.Backends[backend])
			f.Mirror = tools.Providers(t)
			f.Write(t, "main.tf", `
variable "files" {}
resource "local_file" "inventory" {
  filename = "${path.module}/inventory.ini"
  content  = "hosts"
}
resource "local_file" "blocked" {
  filename = "${var.files}/folder/copy"
  content  = local_file.inventory.content
}`)
			flags := []string{"--plan-key-file", f.PlanKey(t)}
			flags = append(flags, "--expect-plan", f.Must(t, 0, "plan", flags...).Result.Plan.Hash)
			harness.Overwrite(t, f.Files+"/folder", "")
			f.Must(t, result.ExitFailed, "apply", flags...)
			harness.Remove(t, f.Files+"/folder")
			f.Must(t, 0, "apply", flags...)
			harness.WantFile(t, f.Files+"/folder/copy", "hosts")
		})
	}
}
