package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestRecordListed leaves a stack that was applied from a stack file. Its record names the folder and the file of
// variables, and its history has the hash of the inputs.
func TestRecordListed(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+oldest(t), "CAPTF_BIN=terraform"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("captf.yaml", "defaults:\n  image: stock\nstacks:\n  prod:\n    file: root\n    var-file: root/prod.tfvars\n")
	p.write("root/prod.tfvars", "n = 2\n")
	p.write("root/main.tf", `
variable "n" { default = 1 }
resource "terraform_data" "a" { count = var.n }
`)
	p.finish(0, p.detach("apply prod"))
	p.ask("captf history prod -n launched -o json", "captf state pull prod -n launched")
	p.dump("launched")
	p.pack("listed.tar.gz", "objects.json", "root", "captf.yaml")
}
