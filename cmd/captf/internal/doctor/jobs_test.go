package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestDoctorRemembersAnUnsavedStateUntilARestore(t *testing.T) {
	run := func(op naming.Op, verdict launch.Verdict) launch.Run {
		return launch.Run{Name: string(op), Op: op, Finished: true, Outcome: &launch.Outcome{Verdict: verdict}}
	}
	lost, plan := run(naming.Apply, launch.StateUnsaved), run(naming.Plan, launch.Succeeded)
	for _, c := range []struct {
		name string
		runs []launch.Run
		want []Level
	}{
		{"last", []launch.Run{plan, lost}, []Level{Problem}},
		{"a plan came after it", []launch.Run{lost, plan}, []Level{Problem, Fine}},
		{"a restore that failed", []launch.Run{lost, run(naming.Restore, launch.Failed)}, []Level{Problem, Problem}},
		{"a restore", []launch.Run{lost, run(naming.Restore, launch.Succeeded), plan}, []Level{Fine}},
	} {
		var got []Level
		for _, f := range (Observed{Runs: c.runs}).ofJobs() {
			got = append(got, f.Level)
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestDeclinedPlanIsNoProblem(t *testing.T) {
	for reason, want := range map[result.Reason]bool{"": true, result.ReasonDeclined: false} {
		blocked := &launch.Outcome{Verdict: launch.Blocked, Result: &result.Result{Error: &result.Error{Kind: result.KindBlocked, Reason: reason}}}
		findings := Observed{Runs: []launch.Run{{Op: naming.Apply, Finished: true, Booked: true, Outcome: blocked}}}.ofJobs()
		if got := slices.ContainsFunc(findings, func(f Finding) bool { return f.Level == Problem }); got != want {
			t.Errorf("with the reason %q: %v", reason, findings)
		}
	}
}

func TestDoctorNotesDriftAndAnOpenPlan(t *testing.T) {
	run := func(op naming.Op, verdict launch.Verdict, res result.Result) launch.Run {
		return launch.Run{Name: string(op), Op: op, Finished: true, Outcome: &launch.Outcome{Verdict: verdict, Result: &res}}
	}
	drift := run(naming.Drift, launch.Succeeded, result.Result{Drift: &result.Drift{Detected: true, Update: 1}})
	noDrift := run(naming.Drift, launch.Succeeded, result.Result{Drift: &result.Drift{}})
	plan := run(naming.Plan, launch.Succeeded, result.Result{Plan: &result.Plan{Hash: "p2:1", Delete: 1}})
	empty := run(naming.Plan, launch.Succeeded, result.Result{Plan: &result.Plan{Hash: "p2:0"}})
	apply, failed := run(naming.Apply, launch.Succeeded, result.Result{}), run(naming.Apply, launch.Failed, result.Result{})
	for name, c := range map[string]struct {
		runs []launch.Run
		want []string
	}{
		"drift, then a refresh":   {[]launch.Run{apply, drift, run(naming.Refresh, launch.Succeeded, result.Result{})}, []string{"found drift"}},
		"drift, a failed apply":   {[]launch.Run{drift, plan, failed}, []string{"found drift"}},
		"drift that is gone":      {[]launch.Run{drift, noDrift}, nil},
		"a plan, then a check":    {[]launch.Run{plan, noDrift}, []string{"waits for approval"}},
		"a plan, then no changes": {[]launch.Run{plan, empty}, nil},
		"both":                    {[]launch.Run{drift, plan}, []string{"found drift", "hash p2:1"}},
		"both, applied":           {[]launch.Run{drift, plan, apply}, nil},
	} {
		var known []history.Run
		for _, r := range c.runs {
			run := history.Run{Job: r.Name, Op: r.Op}
			run.SetOutcome(history.Outcome{Verdict: string(r.Outcome.Verdict)}, r.Outcome.Result)
			known = append(known, run)
		}
		notes := slices.DeleteFunc(Observed{Runs: c.runs, Summary: history.Summarize(known, known)}.ofJobs(), func(f Finding) bool { return f.Level != Note })
		if !slices.EqualFunc(notes, c.want, func(f Finding, want string) bool { return strings.Contains(f.Text, want) }) {
			t.Errorf("%s: notes %v, want %q", name, notes, c.want)
		}
	}
}
