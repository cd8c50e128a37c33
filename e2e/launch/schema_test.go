//go:build integration

package launch

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestTargetBesideAResourceOfAnotherSchema(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		world := s.newWorld(`
terraform {
  backend "local" { path = "WORLD/state" }
}
variable "round" {}
resource "terraform_data" "other" { input = "never-printed" }
resource "terraform_data" "target" {
  triggers_replace = var.round
  provisioner "local-exec" { command = "printf ${var.round} >>WORLD/log" }
}`)
		s.launch(0, "apply --image stock -f DIR --var round=1")
		// The first resource of the state gets another schema than its provider has.
		file := filepath.Join(world, "state")
		state, err := os.ReadFile(file)
		s.check(err)
		version := regexp.MustCompile(`"schema_version": ?0`).FindString(string(state))
		s.check(os.WriteFile(file, []byte(strings.Replace(string(state), version, `"schema_version": 1`, 1)), 0o600))

		const flags = " -f DIR --target terraform_data.target --var round="
		const cause = "schema version 1 for terraform_data.other"
		wantLog := func() {
			s.Helper()
			if !strings.Contains(s.log, cause) || strings.Contains(s.log, "never-printed") || strings.Contains(s.log, "correct the module") {
				s.Errorf("want the runtime's error, and nothing of the plan:\n%s", s.log)
			}
		}
		s.launch(0, "apply"+flags+"2")
		wantLog()
		s.launch(1, "apply"+flags+"3 --guard-deletes", cause, "refresh")
		wantLog()
		s.launch(1, "apply"+flags+"3 --approve p3:"+strings.Repeat("0", 64), cause)
		log, _ := os.ReadFile(filepath.Join(world, "log"))
		if string(log) != "12" {
			s.Errorf("the provisioner has run in the rounds %q, want 1 and 2", log)
		}
	})
}
