package history

import (
	"slices"
	"testing"
	"time"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func plainApply(uid string) Run {
	return NewPlain(uid, naming.Apply, Plain{Pod: "pod", PodUID: "uid"}, time.Unix(100, 0))
}

func TestPlainRunRunsWhileItsPodLives(t *testing.T) {
	living := map[string]Pod{"pod": {UID: "uid"}}
	for name, tt := range map[string]struct {
		pods  map[string]Pod
		later []Run
		runs  bool
	}{
		"it lives":               {pods: living, runs: true},
		"it was not read":        {runs: true},
		"it has ended":           {pods: map[string]Pod{"pod": {UID: "uid", Ended: true}}},
		"it is gone":             {pods: map[string]Pod{"pod": {}}},
		"another has its name":   {pods: map[string]Pod{"pod": {UID: "other"}}},
		"its container restarts": {pods: living, later: []Run{plainApply("second")}},
	} {
		h := History{}.With(plainApply("first")).With(tt.later...).WithJobs(nil).WithPods(tt.pods)
		if r := h.Runs[0]; r.RunsInPod() != tt.runs || wasCutOffMidway(r) == tt.runs {
			t.Errorf("%s: the run is %+v", name, r)
		}
	}
}

func TestOwnEndReplacesAnAssumedOne(t *testing.T) {
	run := plainApply("first")
	h := History{}.With(run).WithPods(map[string]Pod{"pod": {}}).With(run.Ended(&result.Result{}, time.Unix(200, 0)))
	if s := Summarize(h.Runs, nil); s.Applied == nil || s.Incident != nil {
		t.Errorf("the summary is %+v", s)
	}
}

func TestFailedPlainApplyIsUnfinishedOnceItHasBegun(t *testing.T) {
	for changes, want := range map[*result.Changes]bool{nil: false, {}: true} {
		res := &result.Result{Error: &result.Error{Kind: result.KindStep}, Changes: changes}
		if r := plainApply("first").Ended(res, time.Unix(200, 0)); r.Outcome != failed || r.Unfinished != want {
			t.Errorf("with the changes %v, the run is %+v", changes, r)
		}
	}
}

func TestHistoryEndsNoApprovalThatMayBeGivenAgain(t *testing.T) {
	once, reusable := plainApply("first"), plainApply("second")
	once.Approved, reusable.Approved = "once", "reusable"
	reusable.Plain.Reusable = true
	if got := (History{}).With(once, reusable).StartedHashes(); !slices.Equal(got, []string{"once"}) {
		t.Errorf("it ends %v", got)
	}
}

func TestPlanWithoutAKeyWaitsOnlyForARecoveryThatIsDue(t *testing.T) {
	killed := plainApply("first")
	killed.interrupt("killed", "")
	for isDue, want := range map[bool]Wait{false: Apply, true: Recovery} {
		res := &result.Result{Plan: &result.Plan{Create: 1}, Recovery: &result.Recovery{Due: isDue}}
		plan := NewPlain("second", naming.Plan, Plain{}, time.Unix(300, 0)).Ended(res, time.Unix(400, 0))
		if s := Summarize([]Run{killed, plan}, nil); s.Waits != want || (s.Incident.Plan != nil) != isDue {
			t.Errorf("with a recovery due: %t, the stack waits for %q, and the incident has the plan %+v", isDue, s.Waits, s.Incident.Plan)
		}
	}
}
