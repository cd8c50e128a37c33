//go:build integration

package launch

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
)

// It logs the figures of docs/performance.md. Sizes are those of protobuf, in which etcd stores objects.
func TestWhatAStackCosts(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "round" {}
resource "terraform_data" "a" {
  count = 20
  input = var.round
}`)
	for round := range 10 {
		inputs := fmt.Sprint(" --image stock -f DIR --var round=", round)
		hash := s.launch(0, "plan"+inputs)
		s.launch(0, "apply --checkpoint=false --approve "+hash+inputs)
		s.launch(0, "drift --var round=drifted")
	}
	core, namespace, all := s.client.CoreV1(), s.object.Namespace, metav1.ListOptions{}
	secrets, err := core.Secrets(namespace).List(t.Context(), all)
	s.check(err)
	configMaps, err := core.ConfigMaps(namespace).List(t.Context(), all)
	s.check(err)
	pods, err := core.Pods(namespace).List(t.Context(), all)
	s.check(err)
	jobs, err := s.client.BatchV1().Jobs(namespace).List(t.Context(), all)
	s.check(err)
	t.Logf("%d Secrets, %d KiB", len(secrets.Items), secrets.Size()>>10)
	t.Logf("%d ConfigMaps, %d KiB", len(configMaps.Items), configMaps.Size()>>10)
	t.Logf("%d pods, %d KiB", len(pods.Items), pods.Size()>>10)
	t.Logf("%d Jobs, %d KiB", len(jobs.Items), jobs.Size()>>10)
	if len(secrets.Items) != 50 {
		t.Error("the manual says 50 Secrets")
	}
}
