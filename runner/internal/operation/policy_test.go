package operation

import (
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyAnApplyWithAPolicyAppliesASavedPlan(t *testing.T) {
	for _, tt := range []struct {
		request Request
		want    []string
	}{
		{Request{Op: naming.Apply}, []string{step.Apply}},
		{Request{Op: naming.Apply, Approval: Approval{Policy: "/check"}}, []string{step.Plan, step.Show, step.Apply}},
		{Request{Op: naming.Plan, Approval: Approval{Policy: "/check"}}, []string{step.Plan, step.Show}},
	} {
		var got []string
		for _, c := range tt.request.commands(workdir.At("work")) {
			got = append(got, c.Name)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s with %+v runs %s", tt.request.Op, tt.request.Approval, got)
		}
	}
}

func TestUnreadablePlanIsNotAppliedPastAPolicy(t *testing.T) {
	unreadable := failure.New(result.ReasonConfig, step.Show, errors.New("no JSON"))
	for policy, goesOn := range map[string]bool{"": true, "/check": false} {
		if r := (Request{Op: naming.Apply, Approval: Approval{KeepDiff: true, Policy: policy}}); r.losesOnlyDiff(unreadable) != goesOn {
			t.Errorf("with the policy %q, the apply must go on: %t", policy, goesOn)
		}
	}
}

// An apply in one step would have held the lock, so a Job has to retry this one.
func TestStateWrittenDuringAPolicyIsRetried(t *testing.T) {
	stale := &failure.Error{Kind: result.KindStep, Step: step.Apply, Tail: "Saved plan is stale"}
	if f, _ := errors.AsType[*failure.Error](Approval{Policy: "/check"}.orStale(stale)); f.Kind != result.KindInterrupted {
		t.Errorf("%+v", *f)
	}
}

func TestPolicySeesAPlanWhoseExitCodeAWrapperHasHidden(t *testing.T) {
	s := newStack(t, "helm", release)
	s.adjust = func(o *Operation) { o.Approval.Policy = "/bin/false" }
	must(t, os.MkdirAll(s.dir.Temp(), 0o700))
	s.Amend = func(out *step.Outcome) { out.Exit.Code = 0 }
	s.apply(result.ExitFailed, "the policy refused")
	s.wantApplied()
}
