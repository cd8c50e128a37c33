package display

import (
	"io"
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/launch"
)

func TestFailureOfARememberedPolicySaysWhereItCameFrom(t *testing.T) {
	for _, tt := range []struct {
		remembered, reason, message string
		advises                     bool
	}{
		{"/check", "policy", "the policy refused the plan (exit status 1): no policies found", true},
		{"/check", "usage", `--policy: exec: "/check": no such file or directory`, true},
		{"/check", "provider", "creating my-policy: no quota", false},
		{"", "policy", "the policy refused the plan", false},
	} {
		var said strings.Builder
		s := Screen{Out: io.Discard, Err: &said, Captf: func() string { return "captf" }}
		s.End(Ending{RememberedPolicy: tt.remembered, Run: launch.Run{Outcome: &launch.Outcome{Verdict: launch.Failed, Reason: tt.reason, Message: tt.message}}})
		for _, text := range []string{"/check is that of the last apply", "--job-patch", "--policy=none"} {
			if strings.Contains(said.String(), text) != tt.advises {
				t.Errorf("want %q: %t\n%s", text, tt.advises, &said)
			}
		}
	}
}
