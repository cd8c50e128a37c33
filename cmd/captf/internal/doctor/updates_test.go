package doctor

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

func TestNamesAwaitedAndDoubtfulUpdates(t *testing.T) {
	launched := launch.Run{Name: "job", Op: naming.Apply}
	managed := launched
	managed.Owner.UID = "controller"
	for name, tt := range map[string]struct {
		update      approval.Update
		run         launch.Run
		says, lacks string
	}{
		"under way":          {approval.Update{}, launched, "job", "vm.a"},
		"a launch waits":     {approval.Update{Wait: approval.Awaited}, launched, "launch cancel", "--dismiss"},
		"a controller waits": {approval.Update{Wait: approval.Awaited}, managed, "job waits for vm.a", "launch cancel"},
		"given up":           {approval.Update{Wait: approval.GivenUp}, launched, "--dismiss vm.a", "launch cancel"},
	} {
		s := Observed{Runs: []launch.Run{tt.run}, Approvals: &approval.Ledger{CutOff: map[string]approval.Update{"vm.a": tt.update}}}
		if got := Screen(s.ofJobs(), 200); !strings.Contains(got, tt.says) || strings.Contains(got, tt.lacks) {
			t.Errorf("%s: want %q, and not %q:\n%s", name, tt.says, tt.lacks, got)
		}
	}
}

func TestNamesACutOffActionUnlessItMayStillRun(t *testing.T) {
	s := Observed{Approvals: &approval.Ledger{Actions: []approval.Action{{Action: "action.a.b", Resource: "c.d"}}}}
	if got := s.ofUpdates(); len(got) != 1 || !strings.HasSuffix(got[0].Next, "--dismiss action.a.b") {
		t.Errorf("the findings are %+v", got)
	}
	s.Lock.Verdict = lock.Alive
	if got := s.ofUpdates(); len(got) != 0 {
		t.Errorf("while a run holds the lock, the findings are %+v", got)
	}
}
