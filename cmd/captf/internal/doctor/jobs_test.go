package doctor

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestDoctorRemembersAnUnsavedStateUntilARestore(t *testing.T) {
	run := func(op naming.Op, verdict launch.Verdict) launch.Run {
		return launch.Run{Name: string(op), Job: naming.Job{Op: op}, Finished: true, Outcome: &launch.Outcome{Verdict: verdict}}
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
