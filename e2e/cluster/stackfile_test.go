//go:build e2e

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestColleagueNeedsNoFlagButTheApproval(t *testing.T) {
	t.Parallel()
	stage, prod := newSubject(t, "").object.Namespace, newSubject(t, "").object.Namespace
	home := filetest.Tree(t, map[string]string{
		"origin/infra/main.tf":     `variable "size" {}` + "\n" + `resource "terraform_data" "server" { count = var.size }`,
		"origin/envs/stage.tfvars": "size = 1",
		"origin/envs/prod.tfvars":  "size = 3",
		"origin/captf.yaml": fmt.Sprintf(`defaults: {image: "localhost/captf-opentofu:dev", file: infra, require-approval: true}
stacks:
  stage: {namespace: %s, var-file: envs/stage.tfvars}
  prod: {namespace: %s, var-file: envs/prod.tfvars}`, stage, prod),
	})
	shell := exec.CommandContext(t.Context(), "bash", "-ec", `
		git -C origin init -q && git -C origin add . && git -C origin -c user.name=a -c user.email=a@example.test commit -qm first
		git clone -q origin clone && cd clone
		for stack in stage prod; do
			captf launch apply $stack --approve "$(captf launch plan $stack)"
			captf launch drift $stack
		done
		captf status
		for stack in stage prod; do
			captf launch destroy $stack --approve "$(captf launch plan $stack --destroy)"
		done`)
	shell.Dir = home
	shell.Env = []string{"PATH=" + filepath.Dir(tools.Build(t, "./cmd/captf")) + ":" + os.Getenv("PATH"), "HOME=" + home, "KUBECONFIG=" + kubeconfig(t)}
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	for _, line := range []string{
		"apply succeeded: 1 added…", "apply succeeded: 3 added…", stage + "  stage  drift  Succeeded…", prod + "  prod  drift  Succeeded…",
		"destroy succeeded: 0 added, 0 changed, 1 destroyed…", "destroy succeeded: 0 added, 0 changed, 3 destroyed…",
	} {
		if !printsLine(string(out), line) {
			t.Errorf("no %q in\n%s", line, out)
		}
	}
}
