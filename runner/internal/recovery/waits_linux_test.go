package recovery

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// logAnswers writes what the cloud answers about a block to the debug log of each plan.
func (s *stack) logAnswers(b *block, answer func() string) {
	const entry = "2026-01-02T03:04:05.000Z [DEBUG] provider.terraform-provider-aws_v6: HTTP Response Received: " +
		"tf_resource_type=%s http.status_code=200\n  http.response.body=\n  | %s\n   timestamp=2026-01-02T03:04:05.000Z\n"
	s.configure = func(r *Recovery) { r.Recorder.NoReceipts, r.Recorder.Dir, r.Recorder.Root = false, s.dir, s.root }
	s.onPlan = func(c step.Command) {
		for _, variable := range c.Override {
			if path, found := strings.CutPrefix(variable, "TF_LOG_PATH="); found {
				s.must(os.WriteFile(path, fmt.Appendf(nil, entry, address.Type(b.Address), answer()), 0o600))
			}
		}
	}
}

func TestStatusInTheProvidersLogIsAwaited(t *testing.T) {
	afterKillAndStop(t, func(t *testing.T, cutOff cutOffCreate, untouched string) {
		cluster := func(s *stack, last string) {
			b := cutOff(s, "aws_msk_cluster.a", "1")
			s.logAnswers(b, func() string {
				state := last
				if s.plans < 3 {
					state = "CREATING"
				}
				b.broken = state != "ACTIVE"
				return fmt.Sprintf(`{"clusterInfo": {"clusterArn": "1", "state": %q}}`, state)
			})
		}
		service := func(s *stack, tasksPerPlan int) {
			s.logAnswers(cutOff(s, "aws_ecs_service.a", "1", "task_definition", "shop:1"), func() string {
				return fmt.Sprintf(`{"services": [{"serviceArn": "1", "status": "ACTIVE", "deployments": [{"status": "PRIMARY"}], "runningCount": %d, "desiredCount": 2}]}`, s.plans*tasksPerPlan)
			})
		}
		scenarios{
			"unreadable until it is ready":   {goesOn, "a=1", "waiting", func(s *stack) { cluster(s, "ACTIVE") }},
			"unreadable for good":            {retries, untouched, "waiting", func(s *stack) { cluster(s, "") }},
			"a rollout":                      {goesOn, "a=1", "waiting", func(s *stack) { service(s, 1) }},
			"no rollout in a destroy":        {goesOn, "a=1", "", func(s *stack) { service(s, 0); s.op = naming.Destroy }},
			"no rollout with a changed root": {goesOn, "a=1", "", func(s *stack) { service(s, 0); s.killed.Inputs = "other" }},
		}.check(t)
	})
}
