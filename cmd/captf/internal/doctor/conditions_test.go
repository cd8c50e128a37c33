package doctor

import (
	"errors"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

func TestErrorOfAWorkspaceIsPrintedOnce(t *testing.T) {
	failed := launch.Run{Name: "a1", Finished: true, Outcome: &launch.Outcome{Verdict: launch.Failed, Reason: "provider", Message: "no quota"}}
	for name, runs := range map[string][]launch.Run{"it is the last Job": {failed}, "its Job is gone": nil, "another runs": {failed, {Name: "a2"}}} {
		s := Observed{Runs: runs, StateErr: errors.New("unread"), Conditions: []metav1.Condition{
			{Type: launch.ConditionReady, Status: "False", Reason: launch.ReasonFailed, Message: "job a1: provider: no quota"},
			{Type: launch.ConditionDrifted, Status: "Unknown", Reason: launch.ReasonFailed, Message: "job a1: provider: no quota"},
			{Type: state.ConditionType, Status: "False", Reason: string(state.InputsChanged), Message: "no complete apply"},
		}}
		screen := Screen(s.Diagnose(), 0)
		if strings.Count(screen, "no quota") != 1 || strings.Contains(screen, state.ConditionType) || !strings.Contains(screen, "tries again") {
			t.Errorf("%s:\n%s", name, screen)
		}
	}
}

func TestOnlyAWorkspaceThatCanStartNoJobHasAProblem(t *testing.T) {
	for reason, want := range map[string]Level{
		launch.ReasonInvalidTemplate: Problem, launch.ReasonChunkedState: Problem,
		launch.ReasonFailed: Note, launch.ReasonNeedsApproval: Note, launch.ReasonPaused: Note,
	} {
		s := Observed{Conditions: []metav1.Condition{{Type: launch.ConditionReady, Status: "False", Reason: reason}}}
		if got := s.ofConditions(nil)[0].Level; got != want {
			t.Errorf("%s is %s, want %s", reason, got, want)
		}
	}
}

func TestDriftIsUndoneByWhoeverHasApplied(t *testing.T) {
	for want, s := range map[string]Observed{
		"--recorded":                        {CanRepeat: true, Summary: history.Summary{Applied: &history.Run{Command: "{}"}}},
		"apply the root with its variables": {Summary: history.Summary{Applied: &history.Run{Command: "{}"}}},
		"--overwrite captf.io/apply-now=1":  {Conditions: []metav1.Condition{{Type: launch.ConditionReady}}},
		"captf logs":                        {Summary: history.Summary{Applied: &history.Run{Plain: &history.Plain{}}}},
	} {
		s.Captf = "captf"
		screen := Screen([]Finding{s.foundDrift(&history.Run{UID: "1", Drift: &result.Drift{}})}, 0)
		if !strings.Contains(screen, want) || strings.Contains(screen, "To undo") == (want == "captf logs") {
			t.Errorf("want %s:\n%s", want, screen)
		}
	}
}
