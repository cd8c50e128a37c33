package operation

import (
	"testing"

	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestDriftCheckFailsWithItsPlanOrItsRefresh(t *testing.T) {
	for _, failing := range []string{step.Plan, step.Refresh} {
		s := newStack(t, "helm")
		s.BeforeCommand = func(name string) {
			s.PlanError = ""
			if name == failing {
				s.PlanError = "throttled"
			}
		}
		s.run(naming.Drift, result.ExitFailed, failing+": exit 1")
	}
}
