// Package wait takes up the waits that a killed or stopped run has left: for a cloud that is still busy with an
// object, and for a Kubernetes workload. It changes neither infrastructure nor the state.
//
// An update that was cut off takes these steps:
//
//  1. The record of approvals names it, and the next apply makes an open step of it (cutoff.go).
//  2. A plan that is never applied shows its object and the object's status (lookout.go, workloads.go).
//  3. One pure function decides whether the run goes on, waits, warns or stops (decide.go).
//  4. A doubt stays on record (doubts.go), and plans and applies name it (warnings.go).
//
// The package also stops a run for what an earlier one has left and no plan shows: a failed update that nobody was told
// of (unreported.go), an action that was cut off (actions.go), and a failed Job that an apply would run again (ranonce.go).
package wait

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
)

// Waiter is the part of one run that waits.
type Waiter struct {
	Dir        *workdir.Dir
	Steps      *step.Runner
	Runtime    command.Runtime
	Recorder   *recorder.Recorder
	Resumption *resume.Tracker
	GetObject  GetObject // nil if the runner has no client
	// Pull returns the state in the backend.
	Pull func(context.Context) (tfstate.File, error)
	// Op is the operation of the run, and ExpectPlan the hash that approves it, if any.
	Op         naming.Op
	ExpectPlan string
	// AwaitsApproval is true if the run asks a person before it applies a plan with changes.
	AwaitsApproval bool
	// KeepAsking is true if somebody can answer. What has stopped a run then stops the next one too.
	KeepAsking bool
	// OffersNextPlan is true if an approved apply is repeated until it reports another plan, which may be applied unasked.
	// What has stopped it therefore stops its retries too, even once the approval has ended.
	OffersNextPlan bool
	// Command returns the command with which a person answers.
	Command func(flags ...string) string

	resumed   map[string]resume.Step // the open steps of the plan that this run resumes, by address
	workloads map[string]*workload   // that this run has waited for, by address
	reported  failures
}

func (w *Waiter) resumesApply() bool {
	return w.Op == naming.Apply && w.Resumption.Resumes(w.ExpectPlan)
}

// willBeRefused reports whether the run's approval is used up, and the run has nothing else to say.
func (w *Waiter) willBeRefused() bool {
	return !w.OffersNextPlan && w.Resumption.IsUsedUp(w.ExpectPlan)
}

// willPlanAnew reports whether the run's approval is used up, and the run is to report the next plan.
func (w *Waiter) willPlanAnew() bool { return w.OffersNextPlan && w.Resumption.IsUsedUp(w.ExpectPlan) }

// EndsApproval reports whether err stops a resumed apply that would be repeated for ever, unless its approval ends.
func (w *Waiter) EndsApproval(err error) bool {
	f, failed := errors.AsType[*failure.Error](err)
	ignoresAnswers := failed && (f.Cause.NeedsPlan || errors.Is(err, errWaitedTooLong))
	return w.OffersNextPlan && w.resumesApply() && ignoresAnswers
}

// holdsUpRetry reports whether the update at an address has held up the approval that this run repeats, and that has ended.
func (w *Waiter) holdsUpRetry(at string) bool {
	update := w.Resumption.CutOff()[at]
	return w.willPlanAnew() && update.HoldsUp() && !update.IsAnsweredBy(w.ExpectPlan)
}

// ReadStatuses makes a plan pass on its debug log, if that may show the status of an unfinished object. Without
// the log, only a status that the resource itself shows is known.
func (w *Waiter) ReadStatuses(ctx context.Context, c *step.Command, unfinished map[string]bool) (log *provider.Log, end func()) {
	log = provider.NewStatusLog()
	hasStatus := func(at string) bool { return provider.HasStatus(address.Type(at)) }
	if w.Recorder.NoReceipts || !slices.ContainsFunc(slices.Collect(maps.Keys(unfinished)), hasStatus) {
		return log, func() {}
	}
	end, err := w.Recorder.ReadLog(ctx, c, log)
	if err != nil {
		w.Steps.Console.Warn("the providers' log cannot be read, so the run may not notice that an object is still busy", "error", err)
		return log, func() {}
	}
	return log, end
}

// storedObjects returns the objects that the state has at the wanted addresses.
func (w *Waiter) storedObjects(ctx context.Context, wanted func(at string) bool) (map[string]object.Attributes, error) {
	objects := map[string]object.Attributes{}
	state, err := w.Pull(ctx)
	if err != nil || len(state.Instances) == 0 {
		return objects, err
	}
	stored, err := object.ReadState(state.Bytes, wanted)
	for _, o := range stored {
		objects[o.Address] = o.Attributes
	}
	return objects, err
}
