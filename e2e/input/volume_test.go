//go:build integration

package input

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestRootInConfigMapIsApprovedInAnotherPod(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		volume, ran, key := filepath.Join(f.Dir, "src"), filepath.Join(f.Files, "ran"), f.PlanKey(t)
		newPod := func(word string, flags ...string) []string {
			filetest.Volume(t, volume, map[string]string{
				"main.tf": `module "app" { source = "./app" }`,
				"app/main.tf": `resource "terraform_data" "a" {
  provisioner "local-exec" { command = "sh ${path.module}/../scripts/run.sh" }
}`,
				"scripts/run.sh": "printf " + word + " >>" + ran,
			})
			return append(flags, "--root", volume, "--config", t.TempDir(), "--module", naming.ModulePath, "--workdir", t.TempDir(), "--plan-key-file", key)
		}
		hash := f.Must(t, 0, "plan", newPod("approved")...).Result.Plan.Hash
		f.Must(t, result.ExitPerson, "apply", newPod("changed", "--expect-plan", hash)...)
		f.Must(t, 0, "apply", newPod("approved", "--expect-plan", hash)...)
		harness.WantFile(t, ran, "approved")
	})
}
