package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
)

// AwaitCutOff waits until the cloud has finished the steps of approved applies that were cut off. It returns an
// error unless the run may plan and go on.
func (w *Waiter) AwaitCutOff(ctx context.Context, run step.RunFunc) error {
	w.nameCutOff()
	steps, err := w.openSteps(ctx)
	if err != nil || len(steps) == 0 {
		return err
	}
	l := newLookout(w, steps, run)
	if err := w.awaitClouds(ctx, l); err != nil {
		return err
	}
	if err := w.reportDoubts(ctx, l.relevant); err != nil {
		return err
	}
	return w.awaitRollouts(ctx, l.relevant)
}

// openSteps returns those that this run may have to wait for: the steps of the plan that it resumes, and for an apply
// also the updates of earlier plans.
func (w *Waiter) openSteps(ctx context.Context) ([]*openStep, error) {
	if w.Op != naming.Apply && w.Op != naming.Destroy {
		return nil, nil
	}
	resumes := w.Resumption.Resumes(w.ExpectPlan)
	if !resumes && w.Resumption.WhyUsed(w.ExpectPlan) != "" { // the run is going to be refused
		return nil, nil
	}
	all := map[string]*openStep{}
	for at, update := range w.Resumption.CutOff() {
		if w.Op == naming.Apply && update.Stage != approval.Failed && update.Wait != approval.GivenUp {
			all[at] = &openStep{address: at, Step: resume.Step{Action: plan.Update, Stage: update.Stage}}
		}
	}
	if resumes {
		own, err := w.Resumption.Unconfirmed(ctx)
		if err != nil {
			return nil, err
		}
		for at, s := range own {
			all[at] = &openStep{address: at, Step: s, resumed: true}
		}
	}
	var steps []*openStep
	for _, at := range slices.Sorted(maps.Keys(all)) {
		if all[at].needsLook() && w.workloads[at] == nil {
			steps = append(steps, all[at])
		}
	}
	return steps, nil
}

// awaitClouds waits while a plan shows that an object is busy.
func (w *Waiter) awaitClouds(ctx context.Context, l *lookout) error {
	look := func() (Look, error) { return l.look(ctx) }
	first, err := look()
	if err != nil {
		return err
	}
	var open []string
	for at, status := range first.Statuses {
		if status.Phase == provider.Busy || status.Phase == provider.Unanswered {
			open = append(open, at)
		}
	}
	waiting := newPoll(l.addresses, time.Now().Add(cloudWait))
	err = w.recordingWait(ctx, open, func() error {
		return w.await(ctx, waiting, first, look)
	})
	hasNeverWorked := errors.Is(err, errReadsFail) && len(waiting.wasBusy) == 0
	switch {
	case !hasNeverWorked:
		return err
	case w.Steps.Args.SkipRefresh && !w.Resumption.Resumes(w.ExpectPlan): // the flag may be there because of that failure
		w.Steps.Console.Warn("the refresh keeps failing, so the run cannot wait for the updates that were cut off")
		l.relevant = nil
		return nil
	}
	return l.failure // the run's own plan would fail in the same way
}

// recordingWait runs a wait for cut-off updates, and records how it ends.
func (w *Waiter) recordingWait(ctx context.Context, addresses []string, wait func() error) error {
	addresses = w.stillAwaited(addresses)
	if len(addresses) == 0 {
		return wait()
	}
	if err := w.Resumption.NoteWait(ctx, addresses, approval.Awaited); err != nil {
		return err
	}
	err := wait()
	timedOut := errors.Is(err, errWaitedTooLong) || errors.Is(err, errRolloutFailed) || errors.Is(err, failure.ErrDeadline)
	switch {
	case err != nil && (timedOut || failure.ByCtrlC(w.Steps.Stop)):
		return w.giveUpWait(ctx, addresses, err)
	case err != nil && w.Steps.Stop.Cause() != nil: // a cancel of the launch gives the wait up
		return withAdvice(err, "unless the launch was cancelled, the same command waits again, and so does a new plan that changes only its dependents")
	}
	return cmp.Or(err, w.Resumption.NoteWait(ctx, addresses, approval.NotAwaited))
}

// stillAwaited returns those of the addresses whose cut-off updates may hold up a new plan.
func (w *Waiter) stillAwaited(addresses []string) []string {
	return slices.DeleteFunc(slices.Clone(addresses), func(at string) bool {
		update, isCutOff := w.Resumption.CutOff()[at]
		return !isCutOff || update.Wait == approval.GivenUp
	})
}

// giveUpWait records that these updates hold up no new plan any more, since that may be the only way to a fix. It
// adds that to the error with which the wait has ended.
func (w *Waiter) giveUpWait(ctx context.Context, addresses []string, err error) error {
	if unrecorded := w.Resumption.NoteWait(ctx, addresses, approval.GivenUp); unrecorded != nil {
		w.Steps.Console.Warn("the end of the wait could not be recorded, so the next apply may wait again", "error", unrecorded)
		return err
	}
	if w.resumesApply() {
		return withAdvice(err, "the apply of a new plan does not wait for that, and only warns")
	}
	return withAdvice(err, "from now on any apply, even this command, only warns of that and changes its dependents")
}

func withAdvice(err error, advice string) error {
	if f, ok := errors.AsType[*failure.Error](err); ok {
		f.Err = fmt.Errorf("%w; %s", f.Err, advice)
	}
	return err
}

// reportDoubts names the updates that nothing shows to have succeeded, and stops for those that had to be waited for.
func (w *Waiter) reportDoubts(ctx context.Context, steps []*openStep) error {
	var doubtful, stopping, addresses []string
	f := failure.New(result.ReasonRecovery, step.Recover, nil)
	f.Cause.NeedsPlan = true
	for _, s := range steps {
		why, stops := s.doubt()
		switch {
		case stops:
			addresses = append(addresses, s.address)
			stopping = append(stopping, s.address+" ("+why+")")
			f.Resources = append(f.Resources, result.ErrorResource{Address: s.address, Summary: why})
			f.Cause.Objects = append(f.Cause.Objects, cause.Object{Kind: cause.Unconfirmed, Address: s.address})
		case why != "":
			doubtful = append(doubtful, s.address+" ("+why+")")
		}
	}
	w.alert("UpdateUnconfirmed", "an earlier run has not finished the updates of these, and nothing shows that they are ready, so check them", doubtful)
	if len(stopping) == 0 {
		return nil
	}
	f.Err = fmt.Errorf("no resource was changed, because nothing shows that an update of an earlier run has succeeded: %s; "+
		"check the object, plan again, and approve that plan", console.Some(stopping))
	return w.giveUpWait(ctx, addresses, f)
}

// alert warns of some resources in the log and in an event, if there are any.
func (w *Waiter) alert(reason, text string, resources []string) {
	if len(resources) > 0 {
		w.Steps.Console.Warn(text, "resources", strings.Join(resources, ", "))
		w.Steps.Console.Alert(reason, text+": "+console.Some(resources))
	}
}
