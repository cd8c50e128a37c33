package compat

import (
	"runtime"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestRecordPacked leaves a stack that was applied from an archive, and the hash of its next plan, which covers a file
// whose name is not UTF-8. Later versions of Go give other bytes for both.
func TestRecordPacked(t *testing.T) {
	if !strings.HasPrefix(runtime.Version(), "go1.26") {
		t.Fatal("the release was built with Go 1.26: put that on PATH")
	}
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+oldest(t), "CAPTF_BIN=terraform"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `
variable "n" { default = 1 }
module "m" { source = "./m" }
resource "terraform_data" "a" {
  count = var.n
  input = "notes.txt"
}
`)
	p.write("root/m/main.tf", `resource "terraform_data" "b" {}`)
	p.write("root/caf\xe9.txt", "Latin-1")
	p.finish(0, p.detach("apply packed --image stock -f root"))
	p.finish(0, p.detach("apply planned --image stock -f root"))
	p.write("hash", p.finish(0, p.detach("plan planned -f root --var n=2")).Plan.Hash)
	p.ask("captf history packed -n launched -o json", "captf state pull packed -n launched")
	p.dump("launched")
	p.pack("packed.tar.gz", "objects.json", "root", "hash")
}
