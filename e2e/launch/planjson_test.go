//go:build integration

package launch

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// wantPlanJSON wants a private file whose plan does this to its one resource. For "" it wants no file.
func (s *site) wantPlanJSON(file, action string) {
	s.Helper()
	info, err := os.Stat(file)
	if action == "" {
		if !os.IsNotExist(err) {
			s.Errorf("the file of an earlier plan is left: %v", err)
		}
		return
	}
	s.check(err)
	text, err := os.ReadFile(file)
	s.check(err)
	var plan struct {
		Changes []struct{ Change struct{ Actions []string } } `json:"resource_changes"`
	}
	s.check(json.Unmarshal(text, &plan))
	if info.Mode().Perm() != 0o600 || len(plan.Changes) != 1 || strings.Join(plan.Changes[0].Change.Actions, ",") != action {
		s.Errorf("want %s, the file has mode %s and\n%s", action, info.Mode(), text)
	}
}

func TestPlanJSONOfALaunch(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], oneDisk)
	file := filepath.Join(s.TempDir(), "plan.json")
	hash := s.launch(0, "plan --image stock -f DIR --plan-json "+file)
	s.wantPlanJSON(file, "create")
	s.launch(0, "apply --image stock -f DIR --approve "+hash)
	s.launch(0, "plan --destroy --plan-json "+file)
	s.wantPlanJSON(file, "delete")

	s.allowOnSecrets("get", "list", "update")
	s.launch(1, "plan -f DIR --plan-json "+file, "keep the plan's JSON")
	s.wantPlanJSON(file, "")
}

func TestPlanJSONOfTheRunner(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[1], oneDisk)
	file := filepath.Join(s.TempDir(), "plan.json")
	s.runner(0, "--op apply --local")
	s.runner(0, "--op plan --local --plan-json "+file)
	s.wantPlanJSON(file, "no-op")
	s.write("main.tf", "resource {")
	for flags, code := range map[string]int{"": 1, "--mistyped": 2} {
		s.check(os.WriteFile(file, nil, 0o600))
		s.runner(code, "--op plan --local --plan-json "+file+" "+flags)
		s.wantPlanJSON(file, "")
	}
	s.runner(2, "--op plan --local --plan-json "+s.dir)
}
