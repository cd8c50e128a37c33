// Package cancel implements captf launch cancel. A launch is one run of captf launch: its first Job, and the
// successors, which are the Jobs that replace an evicted one. Any command that follows a Job may start its successor.
//
// A cancel first marks the Jobs, so that no such command starts a successor. It then ends their approvals, so that no
// later apply resumes the approved plan. Only then does it stop their pods.
package cancel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	// cause is stored with an ended approval. A later run prints it as the reason why the approval has ended.
	cause = "a cancel"
	// lookPause is the time between two lists of the Jobs, while the cancel waits for a successor Job that another
	// command is creating. It is shorter than a pod takes to start.
	lookPause = 200 * time.Millisecond
)

// Request says what to cancel.
type Request struct {
	successor.Stack
	// Job, if set, limits the request to that Job and the other Jobs of the same launch. Note, if set, limits it to the
	// Jobs that were launched with this --note.
	Job  *batchv1.Job
	Note string
}

func (r Request) wholeStack() bool { return r.Job == nil && r.Note == "" }

// selects reports whether the request has to cancel a Job. The Job must match the request's Job and Note, and must not
// have succeeded or had its plan refused. A request for the whole stack also skips a Job that has ended, if that can
// get no successor and has no approval left to end.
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
	claimed []*batchv1.Job // cancelled Jobs for which another command was about to create a successor
	stopped bool
}

// Run carries out the request. It does not wait for the pods to end.
func (r Request) Run(ctx context.Context, screen *display.Screen) error {
	c := &canceller{Request: r, screen: screen, done: map[types.UID]bool{}}
	if err := c.cancelAll(ctx); err != nil {
		return err
	}
	// An unfinished apply may have left an approval although its Job is gone, so end any approval of the stack.
	if r.wholeStack() {
		if err := c.endApproval(ctx, ""); err != nil {
			return err
		}
	}
	if !c.stopped {
		screen.Say("%s has no running job to cancel", screen.Target(r.ID))
	}
	return nil
}

// cancelAll cancels the selected Jobs. If another command was just about to create the successor of a cancelled Job,
// cancelAll waits up to [successor.PassTimeout] for the new Job, and cancels that too.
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
	// Report these errors only later, because the pod has to be stopped in any case.
	unrevoked := errors.Join(c.revoke(ctx, marked, jobs), c.cancelWaits(ctx, marked))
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

// runs reports whether the Job counts as running, so that a new launch would wait for it. A copy of a Job, as the
// restore of a cluster makes, counts only while one of its pods is running. A current runner exits at once in a copy,
// but an older one does not.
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

// revoke ends the approval of the Job's plan. It keeps the approval if a later run has the same hash, or may still get
// it by asking the user, because that run is not being cancelled.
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

// cancelWaits handles a running apply that is waiting for the cloud to finish an interrupted update. It records that
// the wait is given up, so that later applies do not wait again, as they would after an eviction. The runner cannot
// record that, because it cannot tell a cancel from an eviction.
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
	// A suspension removes the pod's finalizer before it deletes the pod. The Job does not count the end of such a pod,
	// and starts another when it is resumed.
	endsJob := func(p corev1.Pod) bool {
		return p.DeletionTimestamp == nil || slices.Contains(p.Finalizers, batchv1.JobTrackingFinalizer)
	}
	if !slices.ContainsFunc(list.Items, endsJob) {
		return c.preventPod(ctx, job)
	}
	for _, pod := range list.Items {
		if err := pods.Delete(ctx, pod.Name, metav1.DeleteOptions{}); err != nil && !absent.Is(err) {
			return err
		}
	}
	return nil
}

// preventPod ends a Job that has no pod whose end would count, by setting its deadline to 0. That also stops a pod that
// is being created at this moment.
func (c *canceller) preventPod(ctx context.Context, job *batchv1.Job) error {
	jobs := c.Client.BatchV1().Jobs(job.Namespace)
	if job.Spec.Suspend != nil && *job.Spec.Suspend { // a suspended Job never reaches its deadline
		return jobs.Delete(ctx, job.Name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)})
	}
	_, err := jobs.Patch(ctx, job.Name, types.MergePatchType, []byte(`{"spec":{"activeDeadlineSeconds":0}}`), metav1.PatchOptions{})
	return err
}
