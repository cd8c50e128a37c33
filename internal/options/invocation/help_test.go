//go:build matrix

package invocation

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// refused has the flags for which wrap steps aside on purpose.
var refused = []string{
	"consolidate-errors",           // it hides the addresses of errors
	"state", "state-out", "backup", // they name a local state
	"exclude", "exclude-file", "target-file", "invoke", // they choose changes in ways that a recovery does not know
	"generate-config-out", // it writes into the root module
}

// refusedFor has more such flags, by command. OpenTofu lists those of destroy in its help, but refuses them itself.
var refusedFor = map[string][]string{"plan": {"refresh-only"}, "destroy": {"destroy", "refresh-only"}}

// A new flag makes wrap step aside, so somebody has to decide whether that is right.
func TestEachFlagOfARuntimeIsKnownOrRefused(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^  -([a-z-]+)`)
	for _, release := range tools.Releases(t) {
		for _, command := range []string{"plan", "apply", "destroy"} {
			cmd := exec.Command(release.Path, command, "-help")
			cmd.Env = []string{"CHECKPOINT_DISABLE=1"}
			help, err := cmd.CombinedOutput()
			flags := listed.FindAllStringSubmatch(string(help), -1)
			if err != nil || len(flags) == 0 && command != "destroy" { // its help may only refer to that of plan
				t.Fatalf("%s %s -help: %v\n%s", release, command, err, help)
			}
			for _, flag := range flags {
				_, err := Parse([]string{command, "-" + flag[1]}, noEnv)
				isUnknown := err != nil && strings.Contains(err.Error(), "not defined")
				isRefused := slices.Contains(refused, flag[1]) || slices.Contains(refusedFor[command], flag[1])
				if isUnknown != isRefused {
					t.Errorf("%s %s -%s: unknown is %t, and listed as refused %t", release, command, flag[1], isUnknown, isRefused)
				}
			}
		}
	}
}
