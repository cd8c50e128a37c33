//go:build privileged

package ownbackend

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// newFileSite returns a site that has applied one resource, and the file that has its state.
func newFileSite(t *testing.T, runtime tools.Runtime) (s *site, file string) {
	s, file = newSite(t, runtime), filepath.Join(t.TempDir(), "prod.tfstate")
	s.Write(t, "terraform.tfvars.json", "{}")
	s.Write(t, "main.tf", `resource "terraform_data" "a" {}`)
	s.declare(t, fmt.Sprintf("backend \"local\" { path = %q }", file))
	s.launch(t, 0, "apply")
	return s, file
}

func TestLostStateStopsARunThatNobodyHasApproved(t *testing.T) {
	t.Parallel()
	s, file := newFileSite(t, tools.Runtimes(t)[0])
	harness.Remove(t, file)
	s.launch(t, 0, "refresh") // it must not make the empty state the right one
	for _, op := range []string{"apply", "destroy"} {
		s.launch(t, result.ExitPerson, op, "the backend has an empty state", "captf state forget")
	}
	if plan := s.launch(t, 0, "plan --destroy", "the state seems lost").Result.Plan; plan.Empty() {
		t.Errorf("a controller would approve the plan %+v by itself", plan)
	} else {
		s.launch(t, 0, "destroy --approve "+plan.Hash)
	}
	s.launch(t, 0, "apply")

	harness.Remove(t, file)
	s.captf(t, 0, "state forget --yes OBJECT")
	s.launch(t, 0, "apply")
}

func TestStateThatIsEmptyForAReasonNeedsNobody(t *testing.T) {
	t.Parallel()
	s, file := newFileSite(t, tools.Runtimes(t)[1])
	for _, command := range []string{"init", "destroy -auto-approve"} {
		bare := exec.CommandContext(t.Context(), s.Runtime.Path, strings.Fields(command)...)
		bare.Dir, bare.Env = s.Config, append([]string{"TF_DATA_DIR=" + filepath.Join(s.Dir, "bare")}, s.Env...)
		if out, err := bare.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	s.launch(t, 0, "apply")

	stored, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	harness.Overwrite(t, file, strings.Replace(string(stored), `"lineage":"`, `"lineage":"migrated-`, 1))
	s.launch(t, 0, "destroy")
	harness.Remove(t, file)
	s.launch(t, 0, "apply")
}
