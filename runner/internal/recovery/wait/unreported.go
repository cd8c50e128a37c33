package wait

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// reportFailedUpdates ends an apply with the failures that a killed run has not lived to report. An update that the
// plan shows again needs no report, because it is repeated.
func (w *Waiter) reportFailedUpdates(ctx context.Context, run step.RunFunc) error {
	record := approval.Ledger{CutOff: w.Resumption.CutOff()}
	failed := record.Updates(func(u approval.Update) bool { return u.Unreported })
	if w.Op != naming.Apply || len(failed) == 0 || w.willBeRefused() {
		return nil
	}
	err := w.preview(ctx, run, func(out *runtime.Output) bool {
		changed := changedBy(out.Planned)
		failed = slices.DeleteFunc(failed, func(at string) bool { return slices.Contains(changed, at) })
		return len(failed) == 0
	})
	if err != nil || len(failed) == 0 {
		return err
	}
	f := failure.New(result.ReasonProvider, step.Recover, fmt.Errorf("no resource was changed, because the update of %s has failed in an earlier run "+
		"that did not live to report it, and the plan no longer shows that update: check the object, because the next apply goes on", console.Some(failed)))
	for _, at := range failed {
		f.Resources = append(f.Resources, result.ErrorResource{Address: at, Summary: "its update has failed in an earlier run"})
	}
	w.record(ctx, func(r *approval.Ledger) { noteReported(r, f) })
	return f
}

// NoteEnd takes off the record what the end of a command that changes resources has settled. stored is true if the
// backend has the last state that the command wrote.
func (w *Waiter) NoteEnd(ctx context.Context, out step.Outcome, stored bool) {
	if out.Output == nil {
		return
	}
	var actions step.ActionProgress
	if !out.LostProvider() { // otherwise an action that has failed may have been cut off
		actions = out.Actions.Progress()
	}
	isReported := out.Failure != nil && stored && exitsAsFailed(out.Failure)
	wasUndisturbed := w.Steps.Stop.Cause() == nil && out.Concluded()
	w.record(ctx, func(r *approval.Ledger) {
		if isReported {
			noteReported(r, out.Failure)
			r.DropActions(resume.StoredActions(actions.Failed))
		}
		if wasUndisturbed && (isReported || out.Failure == nil) { // the runtime itself has chosen to skip these
			r.DropActions(resume.StoredActions(actions.Due, actions.Failed))
		}
	})
}

// exitsAsFailed reports whether a failure gives exit code 1. The other codes say that a repeat, or the rescue of a state,
// is all that is needed, so they report no failure of a resource.
func exitsAsFailed(f *failure.Error) bool {
	ending := result.Result{Error: &result.Error{Kind: f.Kind, Reason: f.Reason}}
	return ending.ExitCode() == result.ExitFailed
}

func noteReported(r *approval.Ledger, f *failure.Error) {
	for _, failed := range f.Resources {
		r.NoteReported(failed.Address)
	}
}

// preview makes the plan that the run is about to carry out, and applies nothing. hasAll reports whether a plan has all
// that the caller looks for. If not, the run's targets may be the cause, so a plan without them follows.
func (w *Waiter) preview(ctx context.Context, run step.RunFunc, hasAll func(*runtime.Output) bool, watch ...func(runtime.Event, *runtime.Output)) error {
	defer os.Remove(w.Dir.Plan())
	planFor := func(targets []string) (step.Outcome, error) {
		args := func(a runtime.Args) []string {
			if w.Resumption.Resumes(w.ExpectPlan) {
				a.Replace = nil // some replacements may have been made
			}
			a.Targets = targets
			a.PlanDestroy = w.Op == naming.Destroy
			return a.Plan(w.Dir.Plan(), true)
		}
		return run(ctx, step.Command{Name: step.ImportPlan, Args: args, Locks: true, Quiet: true, Watch: watch})
	}
	targets := w.Steps.Args.Targets
	out, err := planFor(targets)
	if err != nil || hasAll(out.Output) || len(targets) == 0 {
		return err
	}
	out, err = planFor(nil)
	if err != nil {
		return withAdvice(err, "this plan had no targets, because it has to show what an earlier run has left unfinished: `"+w.Command()+" --dismiss ADDRESS` gives that up")
	}
	hasAll(out.Output)
	return nil
}
