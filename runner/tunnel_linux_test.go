package runner

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/runner/result"
)

func TestSplitApplyNamesTheWayAroundATunnel(t *testing.T) {
	for name, c := range map[string]struct {
		host               string
		keepsDiff, advises bool
	}{
		"loopback": {"127.0.0.1", true, true}, "IPv6": {"[::1]", true, true}, "another host": {"192.0.2.1", true, false}, "one step": {"127.0.0.1", false, false},
	} {
		r := newScriptRun(t)
		r.options.KeepDiff = c.keepsDiff
		r.write("src/apply.sh", `echo '{"@level":"error","@message":"Error","type":"diagnostic","diagnostic":{"severity":"error","address":"a_b.c",`+
			`"summary":"dial tcp `+c.host+`:5432: connect: connection refused"}}'; exit 1`)
		if r.command("apply -auto-approve", 1, result.ExitFailed); strings.Contains(r.stderr, "with --keep-diff=false") != c.advises {
			t.Errorf("%s: %s", name, r.stderr)
		}
	}
	if flag := (profile{starter: byLauncher}).hints(false).NoDiff; flag != "--diff=false" {
		t.Errorf("a launch is told to use %s", flag)
	}
}
