package compat

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestIdentities leaves the stack "guarded", which requires an approval, and whose second apply was stopped during a
// provisioner. Its progress has the identity of the half-made object, and its plan that of an object to replace.
func TestIdentities(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "tofu"), "CAPTF_PROVIDERS="+tools.Providers(t)), kubetest.Shared(t)}
	p.namespace(p.server, "killed")
	p.namespace(p.server, "launched")
	p.env = append(p.env, "TF_VAR_kubeconfig="+p.path("kubeconfig"))
	p.write("kubeconfig", p.configMapAccess(p.server))
	p.write("root/main.tf", `
variable "n" { type = number }
variable "kubeconfig" { ephemeral = true }
provider "kubernetes" { config_path = var.kubeconfig }
resource "kubernetes_config_map_v1" "cut" {
  count = var.n
  metadata {
    namespace     = "killed"
    generate_name = "cut-"
  }
  provisioner "local-exec" { command = "eval \"$FAULT\"" }
}
resource "kubernetes_config_map_v1" "replaced" {
  depends_on = [kubernetes_config_map_v1.cut]
  metadata {
    namespace = "killed"
    name      = "replaced-${var.n}"
  }
  lifecycle { create_before_destroy = true }
}
`)
	p.finish(0, p.detach("apply guarded --image stock -f root --var n=0"))
	hash := p.finish(0, p.detach("plan guarded -f root --var n=1")).Plan.Hash
	job := p.detach("apply guarded -f root --var n=1 --parallelism 3 --require-approval --approve " + hash)
	stop := "FAULT=kill $(cut -d' ' -f4 /proc/$PPID/stat); exec sleep 60"
	person{&shell{t: t, dir: p.dir, env: append(slices.Clip(p.env), stop)}, p.server}.finish(result.ExitRetry, job)

	made, err := p.server.Clientset().CoreV1().ConfigMaps("killed").List(t.Context(), metav1.ListOptions{})
	check(t, err)
	p.write("made.json", encode(t, made.Items))
	p.write("hash", hash)
	p.write("job", job)
	p.dump("launched")
	p.tar("-c", "identities.tar.gz", "objects.json", "root", "made.json", "hash", "job")
}
