// Package cancel ends launches for good. It marks their Jobs, so that no watcher starts a successor, ends their
// approvals, and only then stops their pods.
package cancel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/launch/cli/internal/display"
	"github.com/captf/captf-runner/runner/launch/cli/internal/successor"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	// cause is what a later run names as the end of the approval.
	cause = "a cancel"
	// lookPause is the time between two looks for a successor that is being created. A pod takes longer to start.
	lookPause = 200 * time.Millisecond
)

// Request says what to cancel.
type Request struct {
	successor.Stack
	// Job and Note, if set, narrow the request to the launch of that Job, and to the launches with that note.
	Job  *batchv1.Job
	Note string
}

func (r Request) wholeStack() bool { return r.Job == nil && r.Note == "" }

// selects reports whether the request is about a Job, and there is anything left to cancel.
func (r Request) selects(job *batchv1.Job) bool {
	run := store.RunOf(job)
	switch {
	case r.Job != nil && !successor.SameLaunch(r.Job, job):
		return false
	case r.Note != "" && job.Annotations[jobmark.Note] != r.Note:
		return false
	case slices.Contains([]launch.Verdict{launch.Succeeded, launch.Blocked, launch.PlanChanged}, launch.Verdict(run.Outcome)):
		return false
	}
	mayGoOn := job.Annotations[jobmark.Outcome] == "" || successor.Cause(job.Name, run.Reason) != ""
	mayBeRepeated := run.Approved != "" && job.Annotations[jobmark.Cancelled] == ""
	return mayGoOn || mayBeRepeated || !r.wholeStack()
}

// canceller carries out one request.
type canceller struct {
	Request
	screen *display.Screen

	done    map[types.UID]bool
	claimed []*batchv1.Job // the Jobs whose successors may be on their way
	stopped bool
}

// Run carries out the request. It does not wait for the pods to end.
func (r Request) Run(ctx context.Context, screen *display.Screen) error {
	c := &canceller{Request: r, screen: screen, done: map[types.UID]bool{}}
	if err := c.cancelAll(ctx); err != nil {
		return err
	}
	if r.wholeStack() { // the Job of an unfinished apply may be gone
		if err := c.endApproval(ctx, ""); err != nil {
			return err
		}
	}
	if !c.stopped {
		screen.Say("%s has no running job to cancel", screen.Target(r.ID))
	}
	return nil
}

// cancelAll cancels the selected Jobs, and the successors that watchers had claimed by then.
func (c *canceller) cancelAll(ctx context.Context) error {
	var failures error
	var lastMark time.Time
	for {
		jobs, err := c.Jobs(ctx)
		if err != nil {
			return errors.Join(failures, err)
		}
		for _, job := range jobs {
			if c.selects(job) && !c.done[job.UID] {
				c.done[job.UID] = true
				failures = errors.Join(failures, c.cancel(ctx, job, jobs))
				lastMark = time.Now()
			}
		}
		awaited := slices.ContainsFunc(c.claimed, func(job *batchv1.Job) bool { return successor.Of(job, jobs) == nil })
		if !awaited || time.Since(lastMark) > successor.PassTimeout {
			return failures
		}
		c.screen.Once("another command was about to start the next job: waiting up to %s to cancel that too", successor.PassTimeout)
		time.Sleep(lookPause)
	}
}

func (c *canceller) cancel(ctx context.Context, job *batchv1.Job, jobs []*batchv1.Job) error {
	marked, err := c.Mark(ctx, job, jobmark.Cancelled)
	if absent.Is(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if successor.Claimed(marked) && job.Annotations[jobmark.Cancelled] == "" {
		c.claimed = append(c.claimed, marked)
	}
	unrevoked := errors.Join(c.revoke(ctx, marked, jobs), c.cancelWaits(ctx, marked)) // the pod has to stop in any case
	runs, err := c.runs(ctx, marked)
	if !runs {
		return errors.Join(unrevoked, err)
	}
	if err := c.stop(ctx, marked); err != nil && !absent.Is(err) {
		return errors.Join(unrevoked, fmt.Errorf("stop job %s: %w", job.Name, err))
	}
	c.stopped = true
	c.screen.Say("job %s is cancelled, and was told to stop", job.Name)
	owner := metav1.GetControllerOf(job)
	if owner != nil {
		c.screen.Say("warning: the controller of %s %s may start another job, unless you pause it", owner.Kind, owner.Name)
	}
	return unrevoked
}

// runs reports whether a launch would wait for the Job. It waits for a copy only while one of its pods is running,
// which takes more than a moment only with an older runner.
func (c *canceller) runs(ctx context.Context, job *batchv1.Job) (bool, error) {
	run := store.RunOf(job)
	_, isCopy := store.OriginalOf(job)
	if !isCopy {
		return run.Outcome == history.Running, nil
	}
	running, err := c.Client.CoreV1().Pods(job.Namespace).List(ctx, metav1.ListOptions{
		LabelSelector: batchv1.JobNameLabel + "=" + job.Name, FieldSelector: "status.phase=Running",
	})
	if err != nil {
		return false, fmt.Errorf("list the pods of job %s: %w", job.Name, err)
	}
	return len(running.Items) > 0, nil
}

// revoke ends the approval of a Job, unless a later run has taken it over.
func (c *canceller) revoke(ctx context.Context, job *batchv1.Job, jobs []*batchv1.Job) error {
	hash, _, err := c.Approval(ctx, job)
	if err != nil || hash == "" {
		return err
	}
	later, err := c.RunsAfter(ctx, job, jobs)
	if err != nil {
		return err
	}
	tookOver := func(run history.Run) bool {
		mayHaveHash := run.Approved == hash || (run.Asks && run.Outcome == history.Running)
		return mayHaveHash && run.Outcome != string(launch.PlanChanged)
	}
	if slices.ContainsFunc(later, tookOver) {
		return nil
	}
	if err := c.endApproval(ctx, hash); err != nil {
		return err
	}
	c.screen.Say("the approval of job %s has ended", job.Name)
	return nil
}

func (c *canceller) endApproval(ctx context.Context, hash string) error {
	return c.store().EndApproval(ctx, c.ID, cause, hash)
}

// cancelWaits keeps later applies from waiting for what a running apply waits for. Its runner cannot tell a cancel
// from an eviction.
func (c *canceller) cancelWaits(ctx context.Context, job *batchv1.Job) error {
	run := store.RunOf(job)
	if run.Op != naming.Apply || run.Outcome != history.Running {
		return nil
	}
	return c.store().CancelWaits(ctx, c.ID)
}

func (c *canceller) store() store.Store {
	return store.Store{Secrets: c.Client.CoreV1().Secrets(c.ID.Namespace)}
}

// stop deletes the Job's pods, which then end within their grace period. The Job stays, and so does its result.
func (c *canceller) stop(ctx context.Context, job *batchv1.Job) error {
	pods := c.Client.CoreV1().Pods(job.Namespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + job.Name})
	if err != nil {
		return err
	}
	if len(list.Items) == 0 {
		return c.preventPod(ctx, job)
	}
	for _, pod := range list.Items {
		if err := pods.Delete(ctx, pod.Name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return err
		}
	}
	return nil
}

// preventPod ends a Job by its deadline, which also stops a pod that is created at this moment.
func (c *canceller) preventPod(ctx context.Context, job *batchv1.Job) error {
	jobs := c.Client.BatchV1().Jobs(job.Namespace)
	if job.Spec.Suspend != nil && *job.Spec.Suspend { // its deadline does not run
		return jobs.Delete(ctx, job.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)})
	}
	_, err := jobs.Patch(ctx, job.Name, types.MergePatchType, []byte(`{"spec":{"activeDeadlineSeconds":0}}`), metav1.PatchOptions{})
	return err
}
