package runner

import (
	"strings"
	"testing"
)

func TestLaunchedJobAdvisesNoFlagOfTheRunner(t *testing.T) {
	for jobName, wantFlags := range map[string]bool{"": true, "prod-apply": true, "captf-c-prod-apply-a1-0a1b2c": false} {
		hints := hintsFor(Options{JobName: jobName}, true)
		for _, hint := range []string{hints.DeadHolder, hints.DiskFull, hints.LeftLock("id")} {
			if strings.Contains(hint, "--") != wantFlags {
				t.Errorf("with the Job name %q the advice is: %s", jobName, hint)
			}
		}
	}
}
