//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/test/transcript"
)

// slowNetwork leaves time for an eviction whenever its range changes.
const slowNetwork = `
variable "range" {}
resource "time_sleep" "network" {
  create_duration = "12s"
  triggers        = { range = var.range }
}
output "cidr" { value = time_sleep.network.triggers.range }`

const twoEnvironments = `
defaults: {image: "localhost/captf-opentofu:dev", job-patch: patch.yaml}
stacks:
  app-stage: {namespace: %[1]s, file: app, var-from: cidr=network-stage.cidr}
  app-prod: {namespace: %[2]s, file: app, var-from: cidr=network-prod.cidr}
  network-stage: {namespace: %[1]s, file: network, var: range=10.1.0.0/16}
  network-prod: {namespace: %[2]s, file: network, var: range=10.2.0.0/16}`

func TestOutputReachesOnlyItsOwnAppThroughTwoApprovals(t *testing.T) {
	t.Parallel()
	stage, prod := newLauncher(t, "opentofu"), newLauncher(t, "opentofu")
	url, ca := serveToPods(t, realProviders(t, "time"))
	stage.kubectl(t, "create", "secret", "generic", "mirror", "--from-literal=ca="+ca)
	prod.kubectl(t, "create", "secret", "generic", "mirror", "--from-literal=ca="+ca)
	app, err := os.ReadFile(filepath.Join(tools.Root(t), "examples/stacks/app/main.tf"))
	if err != nil {
		t.Fatal(err)
	}
	stackFile := fmt.Sprintf(twoEnvironments, stage.object.Namespace, prod.object.Namespace)
	repos, clone := gittest.New(t), t.TempDir()
	repos.Commit("r", map[string]string{
		"captf.yaml": stackFile, "network/main.tf": slowNetwork, "app/main.tf": string(app), "patch.yaml": spotPatch,
	})
	repos.Git("r", "clone", ".", clone)

	// An apply that uploads this file is not recorded, so it stays outside the repository.
	cliConfig := filepath.Join(filetest.Tree(t, map[string]string{"cli.tfrc": mirrortest.Config(url)}), "cli.tfrc")

	// captf runs a command in the clone, calls meanwhile, and returns the command's standard output.
	captf := func(line string, meanwhile func(log *transcript.Transcript), shows ...string) string {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
		defer cancel()
		if strings.HasPrefix(line, "launch ") {
			line += " --cli-config " + cliConfig
		}
		var out, log transcript.Transcript
		cmd := exec.CommandContext(ctx, tools.Build(t, "./cmd/captf"), strings.Fields(line)...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = clone, &out, &log
		cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir(), "KUBECONFIG=" + kubeconfig(t)}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		if meanwhile != nil {
			meanwhile(&log)
		}
		if err := cmd.Wait(); err != nil {
			t.Fatalf("captf %s: %v\n%s", line, err, &log)
		}
		for _, shown := range shows {
			if !printsLine(log.String(), shown) {
				t.Fatalf("captf %s does not print %q:\n%s", line, shown, &log)
			}
		}
		return strings.TrimSpace(out.String())
	}
	evict := func(log *transcript.Transcript) {
		poll(t, "the create", func(context.Context) (bool, error) {
			return strings.Contains(log.String(), "time_sleep.network: Creating"), nil
		})
		prod.evictPod(t, prod.activeJob(t))
	}

	captf("launch apply --changed --auto-approve", nil, `[app-stage] address = "10.1.0.10"`, `[app-prod] address = "10.2.0.10"`)
	filetest.Put(t, filepath.Join(clone, "captf.yaml"), strings.Replace(stackFile, "10.2.0.0", "10.3.0.0", 1))
	first := captf("launch plan --changed", nil, "network-prod  planned…", "network-stage  unchanged…", "app-prod  unchanged…")
	captf("launch apply --approve "+first, evict, "[network-prod] …was evicted…", "network-prod  applied…read by app-prod…")
	second := captf("launch plan --changed", nil, "app-prod  planned…", "app-stage  unchanged…", "network-prod  unchanged…")
	captf("launch apply --approve "+second, nil, `[app-prod] address = "10.3.0.10"`)

	captf("launch plan --changed", nil, "network-prod  unchanged…", "app-prod  unchanged…")
	if got := captf("output app-stage address --raw", nil); got != "10.1.0.10" {
		t.Errorf("the other environment has the address %s", got)
	}
	if jobs := strings.Fields(stage.kubectl(t, "get", "jobs", "-o", "name")); len(jobs) != 2 {
		t.Errorf("the other environment has had more than its first two Jobs: %v", jobs)
	}
}
