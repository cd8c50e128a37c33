package recovery

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
)

// workload is a Kubernetes object for which the provider was waiting when its run ended, such as a Deployment or a
// volume claim. A recovery takes that wait up.
type workload struct {
	object.Change
	wait     provider.Wait
	action   string // that was waiting
	deadline time.Time
	status   provider.Status
	timedOut bool
}

// newWorkload returns nil unless the resource waits in an action that began at this time.
func newWorkload(c object.Change, action string, began time.Time) *workload {
	wait, _ := provider.WaitOf(c.Type)
	if !wait.IsOn(c.After) || len(c.Before) == 0 {
		return nil
	}
	return &workload{Change: c, wait: wait, action: action, deadline: began.Add(wait.Timeout(action, c.After))}
}

// see takes in a status that was read at this time. Only a status that was read lets the timeout count.
func (w *workload) see(status provider.Status, now time.Time) {
	w.status = status
	if status.Phase == provider.Busy && now.After(w.deadline) {
		w.timedOut = true
		w.status = provider.Status{Phase: provider.Failed, Text: "its timeout has passed, and " + status.Text}
	}
}

func (w *workload) isUnread() bool {
	return w.status.Phase == provider.Unread || w.status.Phase == provider.Unanswered
}

func (w *workload) isOpen() bool { return w.isUnread() || w.status.Phase == provider.Busy }

func (r *Recovery) resumesApply() bool {
	return r.Op == naming.Apply && r.Resumption.Resumes(r.ExpectPlan)
}

// awaitWorkloads waits until each workload is ready or has failed, as far as its status can be read.
func (r *Recovery) awaitWorkloads(ctx context.Context, workloads []*workload) error {
	finder := &search.Search{Dir: r.Dir, Steps: r.Steps, Runtime: r.Runtime}
	look := func() (importPlan, error) {
		open := slices.DeleteFunc(slices.Clone(workloads), func(w *workload) bool { return !w.isOpen() })
		var changes []object.Change
		for _, w := range open {
			changes = append(changes, w.Change)
		}
		now := time.Now()
		statuses, err := finder.Statuses(ctx, changes)
		if err != nil {
			return importPlan{}, err
		}
		for _, w := range open {
			w.see(statuses[w.Address], now)
			statuses[w.Address] = w.status
		}
		return importPlan{statuses: statuses}, nil
	}
	if r.workloads == nil {
		r.workloads = map[string]*workload{}
	}
	all := map[string]bool{}
	for _, w := range workloads {
		r.workloads[w.Address] = w
		all[w.Address] = true
	}
	first, err := look()
	if err != nil {
		return err
	}
	waiting := newWait(all, time.Time{})
	_, err = r.await(ctx, waiting, first, look)
	mayNeverBeReadable := errors.Is(err, errReadsFail) && len(waiting.wasBusy) == 0 // as with an old provider
	if mayNeverBeReadable && r.resumesApply() {
		return withAdvice(err, "if that does not help, check the object, run the operation recover and approve a new plan")
	}
	if err != nil && !mayNeverBeReadable {
		return err
	}
	return r.reportUnread(workloads)
}

// reportUnread stops a resumed apply for a workload whose status is not known. Any other run only warns.
func (r *Recovery) reportUnread(workloads []*workload) error {
	for _, w := range workloads {
		if !w.isUnread() {
			continue
		}
		text := "the status of " + w.Address + " cannot be read, so its " + w.action + " may not have succeeded"
		if w.status.Phase == provider.Unread {
			text += ": the provider needs the rights to get that " + w.wait.Kind + ", and to list customresourcedefinitions.apiextensions.k8s.io"
		}
		r.Steps.Console.Warn(text, "error", w.status.Text)
		if r.resumesApply() {
			return failure.New(result.ReasonRecovery, step.Recover, fmt.Errorf("no resource was changed, because %s; "+
				"grant them and repeat this command, or check the object, run the operation recover and approve a new plan", text))
		}
	}
	return nil
}

// awaitCreates waits for the workloads among the creates of a plan, which began at these times. It returns a plan
// that shows them as they have ended.
func (r *Recovery) awaitCreates(ctx context.Context, began map[string]time.Time, p importPlan, again func() (importPlan, error)) (importPlan, error) {
	var workloads []*workload
	for _, at := range slices.Sorted(maps.Keys(began)) {
		if w := newWorkload(p.changes[at], plan.Create, began[at]); w != nil {
			workloads = append(workloads, w)
		}
	}
	if len(workloads) == 0 || r.Op == naming.Destroy {
		return p, nil
	}
	if err := r.awaitWorkloads(ctx, workloads); err != nil {
		return p, err
	}
	return again()
}

// recordFailedCreates notes in the approval's progress that the creates of the failed workloads have failed. Call it
// before their objects enter the state, so that no resumed apply replaces such an object without a new approval.
func (r *Recovery) recordFailedCreates(ctx context.Context) error {
	for _, w := range r.failedWorkloads() {
		if err := r.Resumption.FailCreate(ctx, w.Address); err != nil {
			return err
		}
	}
	return nil
}

// awaitRollouts waits for the workloads that the journal does not name: those of updates, and those that an earlier
// recovery may have imported without a wait.
func (r *Recovery) awaitRollouts(ctx context.Context, steps []*openStep) error {
	var workloads []*workload
	var names []string
	for _, s := range steps {
		w := newWorkload(s.change, s.Action, time.Now())
		if w != nil && s.Action != plan.Delete && !w.isAwaitedByApply() && !w.Alters("spec") {
			workloads = append(workloads, w)
			names = append(names, w.Address)
		}
	}
	if len(workloads) == 0 {
		return nil
	}
	return r.recordingWait(ctx, names, func() error {
		if err := r.awaitWorkloads(ctx, workloads); err != nil {
			return err
		}
		return r.workloadFailure()
	})
}

// isAwaitedByApply reports whether the planned change makes the provider itself wait.
func (w *workload) isAwaitedByApply() bool {
	return w.Actions.Replace() || (w.Actions.Update() && w.wait.InUpdates)
}

func (r *Recovery) failedWorkloads() (failed []*workload) {
	for _, at := range slices.Sorted(maps.Keys(r.workloads)) {
		if w := r.workloads[at]; w.status.Phase == provider.Failed {
			failed = append(failed, w)
		}
	}
	return failed
}

// workloadFailure returns the error with which a failed workload ends an apply. A resumed apply fails as the
// undisturbed one would have, and so does any apply that has waited for an update. After a create, any other apply
// goes on to replace the object, unless that would run a Job again.
func (r *Recovery) workloadFailure() error {
	if r.Op != naming.Apply {
		return nil
	}
	resumes := r.resumesApply()
	f := failure.New(result.ReasonProvider, step.Recover, nil)
	f.Cause.NeedsPlan = true
	next := "correct the cause, plan again, and approve that plan"
	var names []string
	for _, w := range r.failedWorkloads() {
		wouldRunAgain := w.wait.RunsOnce && w.action == plan.Create
		if !resumes && !wouldRunAgain && w.action == plan.Create {
			continue
		}
		names = append(names, w.Address+" ("+w.status.Text+")")
		f.Resources = append(f.Resources, result.ErrorResource{Address: w.Address, Summary: w.status.Text})
		kind := cause.Stuck
		if wouldRunAgain && (!resumes || !w.timedOut) {
			kind = cause.RanOnce
			f.Reason = result.ReasonRecovery
			next = "check what the " + w.wait.Kind + " has done: the apply of a new plan runs it again, unless you first run " + untaintCommand(w.Address)
		}
		f.Cause.Objects = append(f.Cause.Objects, cause.Object{Kind: kind, Address: w.Address})
	}
	if len(names) == 0 {
		return nil
	}
	f.Err = fmt.Errorf("no resource was changed, because %w: %s; %s", errRolloutFailed, some(names), next)
	return f
}

var errRolloutFailed = errors.New("what an earlier run was waiting for has not succeeded")
