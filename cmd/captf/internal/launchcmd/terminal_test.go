//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/result"
)

func TestNobodyCanBeAskedWithoutATerminal(t *testing.T) {
	term := setUp(t)
	ended := term.begin(term.args("apply", "--auto-approve")...)
	term.end(jobtest.Succeeded)
	term.code(ended, 0)

	for _, args := range [][]string{term.args("apply"), term.args("apply", "--detach"), {"destroy", "tc/prod"}} {
		for _, piped := range []string{"no\n", "yes\n"} {
			term.clear()
			term.env.In = strings.NewReader(piped)
			if code := term.runAsTyped(args...); code != result.ExitUsage || len(term.jobs()) != 1 {
				t.Fatalf("%v after %q: exit code %d, and %d Jobs\n%s", args, piped, code, len(term.jobs()), term.err)
			}
			term.says(term.err, "add --auto-approve, or --approve HASH")
		}
	}
	for _, args := range [][]string{
		term.args("apply", "--dry-run"),
		term.args("plan", "--dry-run"),
		{"destroy", "tc/prod", "--detach", "--approve", "p3:" + strings.Repeat("0", 64)},
	} {
		if code := term.runAsTyped(args...); code != 0 {
			t.Errorf("%v: exit code %d\n%s", args, code, term.err)
		}
	}
}
