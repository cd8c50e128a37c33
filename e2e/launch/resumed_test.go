//go:build integration

package launch

import (
	"path/filepath"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// A queue that suspends a Job stops its pod, and the Job gets another when it is resumed.
func TestResumedJobRepeatsNoProvisioner(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	world := s.newWorld(`
resource "terraform_data" "script" {
  provisioner "local-exec" { command = "printf x >>WORLD/log; [ -e WORLD/reached ] || { touch WORLD/reached; exec sleep 60; }" }
}`)
	s.kubelet = func() {}
	name := s.launch(0, "apply --image stock -f DIR --detach")
	job, err := s.client.BatchV1().Jobs(s.object.Namespace).Get(t.Context(), name, metav1.GetOptions{})
	s.check(err)
	s.takeNextPod(syscall.SIGTERM, exists(world, "reached"))
	s.runPod(job)

	s.kubelet = s.runPods
	s.launch(4, "attach", "an earlier pod of this job was stopped", "A provisioner of terraform_data.script")
	harness.WantFile(t, filepath.Join(world, "log"), "x")
	person := kubetest.Shared(t).Kubeconfig(t, s.object.Namespace, kubetest.ManifestRules(t, "launch.yaml")["captf-launch"])
	s.captf(person, 1, "doctor tc/prod", "A provisioner of terraform_data.script")

	s.launch(0, "apply --image stock -f DIR")
	harness.WantFile(t, filepath.Join(world, "log"), "xx")
}
