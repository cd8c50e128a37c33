package compat

import (
	"slices"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestStopped leaves three stacks. The provider of "cut" has died during an update and a create, and the repeated
// apply has stopped with a cause. "old" is forgotten. "queued" has a Job that has not begun.
func TestStopped(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=tofu", "CAPTF_PROVIDERS="+tools.Mirror(t)), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "n" { type = number }
resource "probe_file" "updated" {
  path    = "updated"
  content = var.n
  delay   = "${var.n}m"
}
resource "probe_file" "created" {
  count = var.n
  path  = "created"
  delay = "1m"
}
resource "terraform_data" "fault" {
  count = var.n
  provisioner "local-exec" { command = "eval \"$FAULT\"" }
}
`)
	const next = " cut -f root --var n=1 --refresh=false" // the files have gone with their pod
	p.finish(0, p.detach("apply cut --image stock -f root --var n=0"))
	apply := "apply" + next + " --approve " + p.finish(0, p.detach("plan"+next)).Plan.Hash
	fault := "FAULT=sleep 3; kill -9 $(pgrep -P $PPID | grep -vx $$); true"
	person{&shell{t: t, dir: p.dir, env: append(slices.Clip(p.env), fault)}, p.server}.finish(result.ExitFailed, p.detach(apply))
	p.finish(result.ExitPerson, p.detach(apply+" --on-unknown stop"))

	p.finish(0, p.detach("apply old --image stock -f root --var n=0"))
	p.run(0, "captf state forget old -n launched --yes")
	p.write("queued", p.detach("apply queued --image stock -f root --var n=0"))

	p.dump("launched")
	p.ask("captf history cut -n launched -o json")
	p.pack("stopped.tar.gz", "objects.json", "root", "queued")
}
