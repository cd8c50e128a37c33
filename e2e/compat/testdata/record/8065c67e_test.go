package compat

import (
	"fmt"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// fatalCreate kills the runtime while another create is open.
const fatalCreate = `
variable "token" { ephemeral = true }
resource "probe_file" "slow" {
  path  = %q
  delay = "60s"
}
resource "terraform_data" "fatal" {
  provisioner "local-exec" { command = "sleep 5; kill -9 $PPID" }
}
`

// TestKeyless leaves the stack "plain" with a plan that had no key, and an apply with an ephemeral variable whose runtime was
// killed in an update and a create. It needs root, for the pods' namespaces.
func TestKeyless(t *testing.T) {
	f := newFleet(newShell(t, "PATH=/usr/bin:/bin:"+tools.Root(t)+"/.tools/bin", "CAPTF_BIN=terraform", "CAPTF_PROVIDERS="+tools.Mirror(t)), kubetest.Shared(t))
	f.grantRunnerRules()
	f.write("root/backend.tf", "terraform {\n  backend \"kubernetes\" {}\n}\n")
	f.write("root/main.tf", fmt.Sprintf(page, f.path("page"), "one", "0s"))
	f.runInPod(0, "plain-first", "apply")
	f.write("root/main.tf", fmt.Sprintf(page+fatalCreate, f.path("page"), "two", "60s", f.path("slow")))
	f.runInPod(0, "plain-second", "plan", "--var token=old")
	f.runInPod(result.ExitFailed, "plain-third", "apply", "--var token=old")

	f.ask("captf history plain -n fleet -o json", "captf state recover plain -n fleet -o json", "captf state pull plain -n fleet")
	f.dump("fleet")
	f.pack("keyless.tar.gz", "objects.json", "root")
}
