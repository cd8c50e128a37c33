package compat

import (
	"path/filepath"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func oldestTofu(t *testing.T) *shell {
	return newShell(t, "PATH="+filepath.Join(tools.Root(t), ".tools/runtimes/tofu-1.9.1")+":/usr/bin:/bin", "CAPTF_BIN=tofu")
}

// TestReviewed leaves the stack "reviewed" with the history and the logs of an apply and a plan, whose Jobs
// are deleted. The plan's p3 hash covers a module, a script above the root, and a variable.
func TestReviewed(t *testing.T) {
	p := person{oldestTofu(t), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("infra/scripts/start.sh", "true\n")
	p.write("infra/modules/m/main.tf", `resource "terraform_data" "a" {}`)
	p.write("infra/prod/main.tf", `
variable "n" { type = number }
module "m" { source = "../modules/m" }
resource "terraform_data" "b" {
  count = var.n
  provisioner "local-exec" { command = "sh ../scripts/start.sh" }
}
`)
	p.finish(0, p.detach("apply reviewed --image stock -f infra/prod --var n=1 --note first"))
	p.write("hash", p.finish(0, p.detach("plan reviewed -f infra/prod --var n=2")).Plan.Hash)
	background := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	check(t, p.server.Clientset().BatchV1().Jobs("launched").DeleteCollection(t.Context(), background, metav1.ListOptions{}))

	p.ask("captf history -o json -n launched reviewed", "captf logs -n launched reviewed")
	p.dump("launched")
	p.pack("reviewed.tar.gz", "objects.json", "hash", "infra")
}

// TestReceipt leaves the journal of a run that was killed during the create of a ConfigMap, whose name the server
// had picked. Only the receipt has that name.
func TestReceipt(t *testing.T) {
	s, server := oldestTofu(t), kubetest.Shared(t)
	s.namespace(server, "killed")
	s.write("killed/kill", "")
	s.write("killed/main.tf", `
provider "kubernetes" { config_path = "kubeconfig" }
resource "kubernetes_config_map_v1" "picked" {
  metadata {
    namespace     = "killed"
    generate_name = "a-"
  }
  provisioner "local-exec" {
    command = "if [ -e kill ]; then sleep 5; kill -9 $(cut -d' ' -f4 /proc/$PPID/stat) $(cat /proc/$PPID/task/*/children | tr ' ' '\\n' | grep -vx $$) $PPID; fi"
  }
}
`)
	s.write("killed/kubeconfig", s.configMapAccess(server))
	s.run(-1, s.killedRun("apply")+s.inSecrets(server)+" --providers "+tools.Providers(t))
	made, err := server.Clientset().CoreV1().ConfigMaps("killed").List(t.Context(), metav1.ListOptions{})
	check(t, err)
	s.write("made.json", encode(t, made.Items[0]))
	s.dump("killed")
	s.tar("-c", "receipt.tar.gz", "killed/main.tf", "made.json", "objects.json")
}
