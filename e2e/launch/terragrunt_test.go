//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSettingsOfTerragruntAreNotLost(t *testing.T) {
	eachRuntime(t, `
variable "n" { default = 0 }
resource "terraform_data" "server" { count = var.n }`, func(s *site) {
		const remoteState = `remote_state { backend = "s3" }`
		refused := func(config, flags, why string) {
			s.Helper()
			s.write("terragrunt.hcl", config)
			for _, root := range []string{"-f DIR", "--root DIR"} { // the launcher's check, and the runner's
				s.launch(2, "apply --image stock "+root+flags, why, "remove Terragrunt's own file")
			}
		}
		refused(remoteState, " --var n=2", "would be created again")
		s.wantResources(0)
		s.check(os.Remove(filepath.Join(s.dir, "terragrunt.hcl")))
		s.launch(0, "apply --image stock -f DIR --var n=2", "2 added")

		refused("terraform {\n extra_arguments \"vars\" { required_var_files = [\"prod.tfvars\"] }\n}", "", "extra_arguments may set n")
		refused(`include { path = "${get_repo_root()}/root.hcl" }`, "", "may set n")
		refused(`terraform { source = "../module" }`, " --var n=2", "names a source")
		s.wantResources(1)

		s.Log("remote_state does not matter once the state has resources")
		s.write("terragrunt.hcl", remoteState)
		s.launch(0, "plan --root DIR --var n=2", "no changes")

		s.Log("the Job of a stored root lacks the file that the launcher has read")
		parent := filepath.Join(filepath.Dir(s.dir), "root.hcl")
		s.check(os.WriteFile(parent, []byte(remoteState), 0o600))
		s.write("terragrunt.hcl", `include { path = "../root.hcl" }`)
		s.write("unset.tf", `variable "unset" { default = 0 }`)
		s.launch(0, "plan -f DIR --var n=2", "no changes")
	})
}
