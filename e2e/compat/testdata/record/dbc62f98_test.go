package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestAcquired leaves the stack "plain" with a pod Lease that has an acquireTime. It needs root, for the pod's namespaces.
func TestAcquired(t *testing.T) {
	f := newFleet(newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=terraform"), kubetest.Shared(t))
	f.grantRunnerRules()
	f.write("root/main.tf", `resource "terraform_data" "a" {}`)
	f.runInPod(0, "plain-first", "apply")
	f.ask("captf history plain -n fleet -o json", "captf state pull plain -n fleet")
	f.dump("fleet")
	f.pack("acquired.tar.gz", "objects.json", "root")
}
