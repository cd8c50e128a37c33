//go:build integration && e2e

package launch

import (
	"os/exec"
	"strings"
	"testing"
)

func TestPipelineOfRootsMakesOutputsIntoVariablesAsInTheGuide(t *testing.T) {
	eachRuntime(t, `output "zones" { value = ["a", "b"] }`, func(s *site) {
		work := s.TempDir()
		s.runner(0, "--local --op apply --outputs-file "+work+"/outputs.json")
		if out, err := exec.Command("sh", "-c", strings.ReplaceAll(s.quoted("job.md", "jq "), "/captf/work", work)).CombinedOutput(); err != nil {
			s.Fatalf("%v: %s", err, out)
		}
		s.write("main.tf", "variable \"zones\" { type = list(string) }\n"+`output "got" { value = join("+", var.zones) }`)
		if said := s.runner(0, "--local --op apply --var-file "+work+"/next.tfvars.json"); !strings.Contains(said, "a+b") {
			s.Error(said)
		}
	})
}
