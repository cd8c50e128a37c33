//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/jobtest"
)

func TestPlanOrDriftCheckWithoutItsResultIsNoSuccess(t *testing.T) {
	const drifted = `{"version":1,"op":"drift","error":null,"drift":{"detected":true,"update":1}}`
	gone, cut := jobtest.End{NoPod: true}, jobtest.End{Message: drifted[:len(drifted)-9]}
	term := setUp(t)
	launch := func(end jobtest.End, code int, op string, flags ...string) string {
		t.Helper()
		term.clear()
		ended := term.begin(term.args(op, flags...)...)
		job := term.end(end)
		term.code(ended, code)
		return job
	}
	launch(jobtest.End{NoPod: true, Serial: 1}, 0, "apply")
	launch(gone, 0, "refresh")
	launch(jobtest.End{Message: drifted}, 5, "drift", "--fail-on-drift")

	for _, end := range []jobtest.End{cut, {Message: `{"version":1,"op":"drift","error":null,"partial":true}`}} {
		launch(end, 3, "drift", "--fail-on-drift")
		term.says(term.err, "launch it again", "needs the right to get pods")
		if strings.Contains(term.err.String(), "succeeded") {
			t.Errorf("it reports a success:\n%s", term.err)
		}
	}
	job := launch(gone, 3, "plan", "-o", "json")
	term.says(term.out, `"exitCode":3`, `"verdict":"Succeeded"`)
	term.must(3, "attach", job)
}
