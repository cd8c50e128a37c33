package standalone

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/result"
)

// newEntry makes the run's entry in the history. It returns the pod's Job, which has no name if it is not known.
func (j *Job) newEntry(ctx context.Context, commit string) (owner metav1.OwnerReference) {
	pod, podUID, err := j.run.Process.Bound()
	if err != nil {
		j.steps.Console.Warn("the run is not recorded in the stack's history, because it does not know its pod", "error", err)
		return owner
	}
	owner = j.findOwner(ctx, pod)
	entry := history.NewPlain(j.ID, j.run.Op, history.Plain{Pod: pod, PodUID: podUID, Scope: j.run.Scope, Reusable: !j.run.ApproveOnce}, time.Now())
	entry.Job = owner.Name
	entry.Commit = commit
	entry.Approved = result.Cut(j.run.ExpectPlan, history.MaxText)
	entry.Asks = j.run.Asks
	j.entry = &entry
	return owner
}

func (j *Job) findOwner(ctx context.Context, pod string) metav1.OwnerReference {
	if j.run.Owner.Name != "" {
		return j.run.Owner
	}
	ctx, cancel := timeout.BeforeStep(ctx, j.steps.Stop)
	defer cancel()
	owner, err := j.location.Cluster.JobOf(ctx, pod)
	if err != nil {
		j.steps.Console.Warn("the run does not know its Job, and keeps no diff for captf plan show", "error", err)
	}
	return owner
}

// recordStart adds the run to the stack's history. It is called once the run no longer waits for other pods, so that
// the history lists runs in the order of their changes.
func (j *Job) recordStart(ctx context.Context) {
	if j.entry != nil {
		j.entry.Started = time.Now().UTC().Truncate(time.Second)
		j.write(ctx, timeout.BeforeStep, *j.entry)
	}
}

// Record writes the run's final result into the stack's history, even if the run never got to work on the state. Call
// it after the result's own file is written, which matters more if the pod is about to be killed.
func (j *Job) Record(res *result.Result) {
	if j.entry == nil {
		return
	}
	ctx := context.Background()
	if !j.checked { // the run has failed before it checked the stack
		_ = j.checkStack(ctx)
	}
	if j.belongs {
		j.entry.Untouched = !j.touched
		j.write(ctx, timeout.AfterStep, j.entry.Ended(res, time.Now()))
	}
}

// write adds or updates a run in the stack's history. It also marks as interrupted the earlier runs whose pods have
// died. That cannot be left to readers of the history, because some read only a short digest of it, which may leave out
// a run that still counts as running.
func (j *Job) write(ctx context.Context, bound timeout.Bound, run history.Run) {
	ctx, cancel := bound(ctx, j.steps.Stop)
	defer cancel()
	err := j.location.Cluster.Histories().Change(ctx, j.location.Stack.Object, func(h history.History) history.History {
		h = h.With(run)
		return h.WithPods(j.otherPods(ctx, h))
	})
	if err != nil {
		j.steps.Console.Warn("the run could not be recorded in the stack's history", "error", err)
	}
}

// otherPods reads the pods of the other runs that the history lists as running, by name. It leaves out a pod that
// cannot be read, so that its run stays as it is.
func (j *Job) otherPods(ctx context.Context, h history.History) map[string]history.Pod {
	pods := map[string]history.Pod{}
	for _, r := range h.Runs {
		if !r.RunsInPod() || r.UID == j.ID {
			continue
		}
		found, err := j.location.Cluster.Pod(ctx, r.Plain.Pod)
		if absent.Is(err) {
			pods[r.Plain.Pod] = history.Pod{}
		}
		if err == nil {
			phase := found.Status.Phase
			pods[r.Plain.Pod] = history.Pod{UID: found.Metadata.UID, Ended: phase == lock.PodSucceeded || phase == lock.PodFailed}
		}
	}
	return pods
}
