package wait

import (
	"context"
	"fmt"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
)

// isQuestion reports whether only a person knows if a failed workload may be replaced, because that runs it again.
func (w *Waiter) isQuestion(load *workload) bool {
	failsAsUndisturbed := w.resumesApply() && load.timedOut
	return load.wait.RunsOnce && load.action == plan.Create && !failsAsUndisturbed
}

// answersAbout returns the ways on for such a workload.
func (w *Waiter) answersAbout(at string) string {
	untaint := failure.WithoutMasked(failure.UntaintCommand(at), at, w.Steps.Console.Secrets.String)
	if !w.KeepAsking {
		return "check what it has done: the apply of a new plan runs it again, unless you first run " + untaint
	}
	again := "approve a new plan"
	if w.ExpectPlan == "" || w.OffersNextPlan {
		again += ", or run `" + w.dismissal([]string{at}) + "`"
	}
	return "check what it has done: to have it run again, " + again + "; to keep it, run " + untaint
}

// stopForRanOnce repeats that question while the state has the workload as tainted. An approval answers it, because the
// approved plan has to show the replacement.
func (w *Waiter) stopForRanOnce(ctx context.Context) error {
	record := approval.Ledger{CutOff: w.Resumption.CutOff()}
	failed := record.Updates(func(u approval.Update) bool { return u.RanOnce })
	isApproved := (w.ExpectPlan != "" && !w.willPlanAnew()) || w.AwaitsApproval
	if len(failed) == 0 || w.Op != naming.Apply || !w.KeepAsking || isApproved {
		return nil
	}
	state, err := w.Pull(ctx)
	if err != nil {
		return err
	}
	failed = slices.DeleteFunc(failed, func(at string) bool { return !state.Tainted(at) })
	if len(failed) == 0 {
		return nil
	}
	f := failure.New(result.ReasonRecovery, step.Recover,
		fmt.Errorf("no resource was changed, because %w: %s; %s", errRolloutFailed, console.Some(failed), w.answersAbout(failed[0])))
	f.Cause.NeedsPlan = true
	for _, at := range failed {
		f.Resources = append(f.Resources, result.ErrorResource{Address: at, Summary: "its create has failed in an earlier run"})
		f.Cause.Objects = append(f.Cause.Objects, cause.Object{Kind: cause.RanOnce, Address: at})
	}
	return f
}
