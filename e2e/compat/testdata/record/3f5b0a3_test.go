package compat

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestUnfinished leaves two stacks whose second, approved apply has ended half way: "evicted" was stopped during a
// provisioner, and in "failed" that provisioner has failed. An update and two creates have not begun.
func TestUnfinished(t *testing.T) {
	p := person{newShell(t, "PATH="+filepath.Join(tools.Root(t), ".tools/runtimes/tofu-1.9.1")+":/usr/bin:/bin", "CAPTF_BIN=tofu"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `
variable "n" { type = number }
resource "terraform_data" "done" { count = var.n }
resource "terraform_data" "cut" {
  count      = var.n
  depends_on = [terraform_data.done]
  provisioner "local-exec" { command = "eval \"$FAULT\"" }
}
resource "terraform_data" "updated" {
  input      = var.n
  depends_on = [terraform_data.cut]
}
resource "terraform_data" "replaced" {
  triggers_replace = terraform_data.cut[*].id
}
resource "terraform_data" "created" {
  count = var.n
  input = terraform_data.cut[0].id
}
`)
	for stack, fault := range map[string]struct {
		script string
		code   int
	}{
		"evicted": {"kill $(cut -d' ' -f4 /proc/$PPID/stat); exec sleep 60", 3},
		"failed":  {"false", 1},
	} {
		p.finish(0, p.detach("apply "+stack+" --image stock -f root --var n=0"))
		hash := p.finish(0, p.detach("plan "+stack+" -f root --var n=1")).Plan.Hash
		job := p.detach("apply " + stack + " -f root --var n=1 --approve " + hash)
		faulty := person{&shell{t: t, dir: p.dir, env: append(slices.Clip(p.env), "FAULT="+fault.script)}, p.server}
		faulty.finish(fault.code, job)
		p.write(stack+"/hash", hash)
		p.write(stack+"/job", job)
	}
	p.dump("launched")
	p.tar("-c", "unfinished.tar.gz", "objects.json", "root", "evicted", "failed")
}
