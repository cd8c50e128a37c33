//go:build matrix

package cloud

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// The journal shows a create in flight that has no receipt, and the search for its name finds nothing.
func TestSearchForANameFromAChangedDataSourceProvesNothing(t *testing.T) {
	t.Parallel()
	for attribute, exit := range map[string]int{"content": result.ExitPerson, "filename": 0} {
		t.Run(attribute, func(t *testing.T) {
			s := newState(t, "terraform", "")
			s.Mirror = tools.Providers(t)
			harness.Overwrite(t, s.Files+"/name", "old")
			s.Write(t, "main.tf", fmt.Sprintf(`
provider "kubernetes" { config_path = %q }
data "local_file" "name" { filename = %q }
resource "terraform_data" "saved" { depends_on = [data.local_file.name] }
resource "kubernetes_secret_v1" "a" {
  metadata {
    name      = basename(data.local_file.name.%s)
    namespace = %q
  }
  depends_on = [terraform_data.gate]
}`, s.kube.Kubeconfig, s.Files+"/name", attribute, s.kube.Object.Namespace))
			s.gateAfter(t, "terraform_data.saved")
			s.Must(t, 0, "apply", "--target=terraform_data.saved")
			s.killUnsaved(t)
			s.startInJournal(t, "kubernetes_secret_v1.a")
			harness.Overwrite(t, s.Files+"/name", "new")
			o := s.Must(t, exit, "apply", s.nextJob(t)...)
			if exit != 0 {
				wantSaid(t, o.Stdout, "data.local_file.name has changed since the kill")
				s.Must(t, 0, "refresh")
				s.Must(t, exit, "apply")
			}
		})
	}
}

// startInJournal leaves only one entry in the killed run's journal, for a create in flight.
func (s *site) startInJournal(t *testing.T, at string) {
	j := s.kube.Journal(t)
	j.Runs[0].Entries = []journal.Entry{{Address: at, Status: journal.Started}}
	secret := &corev1.Secret{Name: naming.JournalSecret(s.kube.Suffix), Data: map[string][]byte{journal.DataKey: journal.Encode(j)}}
	if _, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).Update(t.Context(), secret, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
}
