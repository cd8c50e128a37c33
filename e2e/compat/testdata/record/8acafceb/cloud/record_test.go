package cloud

import (
	"os"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

func save(t *testing.T, name, text string) {
	harness.Overwrite(t, os.Getenv("FIXTURES")+"/"+name, text)
}

// TestRecordGroup leaves the record of an autoscaling group's killed update, and the state from before it.
func TestRecordGroup(t *testing.T) {
	s := newSite(t, "tofu", provider+groupsRoot)
	s.Must(t, 0, "apply", "--var", "groups={upgraded = [1, 0]}")
	save(t, "group.tfstate.json", string(s.kube.State(t)))
	defer s.cloud.Hold("UpdateAutoScalingGroup", true)()
	l := s.Start(t, "apply", "--var", "groups={upgraded = [1, 1]}")
	l.AwaitLong(t, "the update has arrived", func() bool { return s.cloud.Held() == 1 && s.openUpdates(t) == 1 })
	l.KillPod(t)
	save(t, "group.approvals", string(s.kube.Read(t, approval.SecretName(s.kube.Suffix)).Data[approval.DataKey]))
}

// TestRecordQuestions leaves the results of two retries after the killed creates of two roles. The second has another path.
func TestRecordQuestions(t *testing.T) {
	s := newSite(t, "tofu", provider+`
variable "path" { default = "/" }
resource "aws_iam_role" "a" {
  count              = 2
  name               = "role-${count.index}"
  path               = var.path
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}`)
	release := s.cloud.Hold("CreateRole", true)
	s.killWhen(t, "the creates have arrived", func(r journal.Run) bool {
		_, inFlight, _ := count(r, "aws_iam_role")
		return s.cloud.Held() == 2 && inFlight == 2
	})
	release()
	save(t, "results/listed-4.json", s.Must(t, result.ExitPerson, "apply", s.nextJob(t, "--keep-asking")...).Raw)
	save(t, "results/doubted-4.json", s.Must(t, result.ExitPerson, "apply", s.nextJob(t, "--keep-asking", "--var", "path=/other/")...).Raw)
}
