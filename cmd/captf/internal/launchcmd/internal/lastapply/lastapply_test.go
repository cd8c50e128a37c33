package lastapply

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/rootstore"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestRunsSinceTheApply(t *testing.T) {
	const ok, failed = string(launch.Succeeded), string(launch.Failed)
	changes := history.Run{Op: naming.Plan, Outcome: ok, Plan: &result.Plan{Hash: "h", Create: 1}}
	none := history.Run{Op: naming.Plan, Outcome: ok, Plan: &result.Plan{Hash: "h"}}
	declined := history.Run{Op: naming.Apply, Outcome: string(launch.Blocked), Reason: string(result.ReasonDeclined)}
	recovering := declined
	recovering.Recovered = 1
	for name, tt := range map[string]struct {
		since       []history.Run
		isElsewhere bool
		says        string
	}{
		"nothing":                           {},
		"a drift check and a refresh":       {since: []history.Run{{Op: naming.Drift, Outcome: ok}, {Op: naming.Refresh, Outcome: ok}}},
		"a plan at work":                    {since: []history.Run{{Op: naming.Plan, Outcome: history.Running}}},
		"a no":                              {since: []history.Run{declined}},
		"a plan that is outdated":           {since: []history.Run{changes, none}},
		"an exec, which may have only read": {since: []history.Run{{Op: naming.Exec, Outcome: ok}}},

		"an exec on an own backend": {[]history.Run{{Op: naming.Exec, Outcome: ok}, {Op: naming.Drift, Outcome: ok}}, true, "the exec"},
		"a failed apply":            {[]history.Run{{Op: naming.Apply, Outcome: failed}, none}, false, "the apply"},
		"an apply at work":          {[]history.Run{{Op: naming.Apply, Outcome: history.Running}}, false, "the apply"},
		"a target":                  {[]history.Run{{Op: naming.Apply, Outcome: ok, Targeted: true}}, false, "the apply"},
		"a failed destroy":          {[]history.Run{{Op: naming.Destroy, Outcome: failed}}, false, "the destroy"},
		"a restore":                 {[]history.Run{{Op: naming.Restore, Outcome: ok}}, false, "the restore"},
		"a no after an import":      {[]history.Run{recovering}, true, "the apply"},
		"an apply without a record": {[]history.Run{{Op: naming.Apply, Outcome: ok}}, false, "does not end with its recorded apply"},
		"a destroy":                 {[]history.Run{{Op: naming.Destroy, Outcome: ok}}, false, "does not end with its recorded apply"},
		"a plan with changes":       {[]history.Run{changes}, false, "waits for a person: approval"},
	} {
		runs := append([]history.Run{{Op: naming.Apply, Outcome: failed}, {Op: naming.Apply, Outcome: ok}}, tt.since...)
		for i := range runs {
			runs[i].UID, runs[i].Job = fmt.Sprint(i), fmt.Sprint("job-", i)
		}
		if got := judgeRuns(runs, rootstore.ConfigName("job-1"), tt.isElsewhere); (got == "") != (tt.says == "") || !strings.Contains(got, tt.says) {
			t.Errorf("%s: got %q, want %q", name, got, tt.says)
		}
	}
}
