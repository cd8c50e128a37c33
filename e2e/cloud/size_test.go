//go:build matrix

package cloud

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// The kill comes as the first creates begin, so the retry has to look for all of them.
func TestRetryWithAThousandCreatesLeft(t *testing.T) {
	s := newSite(t, "tofu", provider+`
resource "aws_ssm_parameter" "many" {
  count = 1000
  name  = "/many/${count.index}"
  type  = "String"
  value = "a"
}`)
	release := s.cloud.Hold("PutParameter", false)
	l := s.Start(t, "apply")
	l.AwaitLong(t, "a create is sent", func() bool { return s.cloud.Held() > 0 })
	l.KillPod(t)
	release()
	harness.WantChanges(t, s.Must(t, 0, "apply", s.nextJob(t)...), result.Changes{Add: 1000})
}
