package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
)

// TestRecordRemembered leaves a stack whose applied record has a policy.
func TestRecordRemembered(t *testing.T) {
	p := person{newShell(t, "PATH=/usr/bin:/bin:"+oldest(t), "CAPTF_BIN=terraform"), kubetest.Shared(t)}
	p.namespace(p.server, "launched")
	p.write("root/main.tf", `resource "terraform_data" "bucket" { input = "private" }`)
	p.finish(0, p.detach("apply prod --image stock -f root --policy /bin/true"))
	p.dump("launched")
	p.ask("captf state pull prod -n launched")
	p.pack("remembered.tar.gz", "root/main.tf", "objects.json")
}
