//go:build e2e

package cluster

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
)

// mountable returns a folder with these files. mode is for chmod, and says what the image's user may do.
func mountable(t *testing.T, mode string, files map[string]string) string {
	dir := filetest.Tree(t, files)
	withDocker(t, "chmod", "-R", mode, dir)
	return dir
}

// runMounted runs the runner in a container that is removed afterwards.
func runMounted(t *testing.T, code int, image, flags string, volumes ...string) string {
	t.Helper()
	args := []string{"run", "--rm"}
	for _, volume := range volumes {
		args = append(args, "-v", volume)
	}
	return exitsWithDocker(t, code, "/usr/bin/docker", slices.Concat(args, []string{image, "run"}, strings.Fields(flags))...)
}

func wantSaid(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(out, text) {
			t.Errorf("no %q in\n%s", text, out)
		}
	}
}

// dockerLostState mounts a module, and forgets the volume for its state.
func dockerLostState(t *testing.T, runtime, image string) {
	const advice, note = "add -v VOLUME:/captf/work", ".captf/elsewhere.json"
	files := map[string]string{"main.tf": `resource "terraform_data" "a" {
  provisioner "local-exec" { command = "printf x >>/world/created" }
}`}
	world := mountable(t, "a+rwX", map[string]string{"created": ""})
	run := func(code int, op, module string, volumes ...string) string {
		return runMounted(t, code, image, "--local --op "+op, append(volumes, module+":/captf/module", world+":/world")...)
	}

	module := mountable(t, "a+rwX", files)
	wantSaid(t, run(2, "apply", module), advice, "or -v /captf/work")
	run(0, "apply", module, "/captf/work")
	wantSaid(t, run(2, "apply", module), "remove /captf/module/"+note)
	run(2, "destroy", module)
	harness.WantFile(t, filepath.Join(world, "created"), "x")

	harness.Remove(t, filepath.Join(module, note))
	volume := "lost-state-" + runtime + ":/captf/work"
	if out := run(0, "apply", module, volume); strings.Contains(out, advice) {
		t.Errorf("a warning although the state is mounted:\n%s", out)
	}
	wantSaid(t, run(0, "destroy", module, volume), "1 destroyed")

	unwritable := mountable(t, "go=rX", files)
	wantSaid(t, run(2, "apply", unwritable), advice)
	wantSaid(t, run(0, "plan", unwritable), advice, "cannot write its note")
}

// dockerCheckoutAsWorkdir mounts a checkout with a folder named root on the working directory.
func dockerCheckoutAsWorkdir(t *testing.T, image string) {
	files := map[string]string{"main.tf": "# top", "root/main.tf": "# root", "prod/main.tf": "# prod", ".terraform/environment": "prod"}
	checkout := mountable(t, "a+rwX", files)
	run := func(code int, flags string) string {
		const common = "--op apply --result /src/result.json --backend local --backend-config path=/src/own.tfstate "
		return runMounted(t, code, image, common+flags, checkout+":/captf/work", checkout+":/src")
	}
	wantSaid(t, run(2, "--root prod"), "would delete /captf/work/root, /captf/work/.terraform/environment")
	wantSaid(t, run(2, "--root /src"), "is the working directory")
	wantSaid(t, run(2, "--root /src/root"), "which every run empties")
	run(0, "--root . --workdir work")
	for name, text := range files {
		harness.WantFile(t, filepath.Join(checkout, name), text)
	}
}
