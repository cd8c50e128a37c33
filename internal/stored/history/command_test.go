package history

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyAForgottenReplaceLeavesItsPlanWaiting(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(plan, apply *Run)
		want   Wait
	}{
		"the flag is missing": {func(_, _ *Run) {}, Approval},
		"the plan had none":   {func(plan, _ *Run) { plan.Replaces = false }, ""},
		"the apply has it":    {func(_, apply *Run) { apply.Replaces = true }, ""},
		"another hash":        {func(_, apply *Run) { apply.Approved = "p3:2" }, ""},
		"a used hash":         {func(_, apply *Run) { apply.Plan.Hash = "" }, ""},
	} {
		plan := Run{Op: naming.Plan, Outcome: succeeded, Replaces: true, Plan: &result.Plan{Hash: "p3:1", Replace: 1}}
		apply := Run{Op: naming.Apply, Outcome: planChanged, Approved: "p3:1", Plan: &result.Plan{Hash: "p3:empty"}}
		tt.change(&plan, &apply)
		_, digest, _ := stored(t, History{Runs: inOrder(plan, apply)})
		if got := Summarize(digest.Runs, nil).Waits; got != tt.want {
			t.Errorf("%s: it waits for %q, want %q", name, got, tt.want)
		}
	}
}

func TestRunKeepsOnlyAShortCommand(t *testing.T) {
	run := func(command string) Run {
		return FromJob(metav1.ObjectMeta{UID: "1", Labels: map[string]string{jobmark.Op: "apply"}, Annotations: map[string]string{jobmark.Command: command}}, End{})
	}
	long := strings.Repeat("x", maxCommand+1)
	h, _, _ := stored(t, History{}.With(run(long)))
	if !h.With(run("")).Runs[0].HasLongCommand() || h.WithJobs([]Run{run(long)}).Runs[0].Command != long {
		t.Error("a long command is stored, or is not taken from its Job")
	}
	if got := (History{}).With(run(""), run("short"), run("")).Runs[0].Command; got != "short" {
		t.Errorf("a run that was recorded without its command has %q", got)
	}
}

func TestRecordedAppliesDisplaceOnlyTheirLikes(t *testing.T) {
	apply := func(flags string) Run { return Run{Op: naming.Apply, Command: `{"flags":[` + flags + `]}`} }
	const recorded = `{"name":"recorded","value":"true"}`
	kept := []Run{apply(`{"name":"file","value":"infra"}`), apply(recorded + `,{"name":"var","value":"size"}`)}
	h, _, _ := stored(t, History{Runs: inOrder(append(kept, slices.Repeat([]Run{apply(recorded)}, MaxRuns+1)...)...)})
	if len(h.Runs) != MaxRuns || h.Runs[0].Command != kept[0].Command || h.Runs[1].Command != kept[1].Command {
		t.Errorf("%d runs begin with %+v", len(h.Runs), h.Runs[:2])
	}
}
