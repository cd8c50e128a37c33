package launch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
)

// Annotations of a Job.
const (
	// annotationGeneration is the generation of the object that the Job was created for.
	annotationGeneration = "captf.io/owner-generation"
	// annotationSuperseded is the time at which a Job that could not start was stopped, to make way for a newer spec.
	annotationSuperseded = "captf.io/superseded"
)

// stop moves a Job's deadline into the past, so that Kubernetes ends its pod. It also sets an annotation on the Job,
// whose key is the parameter mark and whose value is the given time.
//
// The Job is not deleted, so a later pass still records its outcome. That matters if its runner starts at this very
// moment: the runner is then interrupted as by any deadline, and its result is not lost.
func (c Clients) stop(ctx context.Context, r *Run, mark string, at time.Time) error {
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q,"annotations":{%q:%q}},"spec":{"activeDeadlineSeconds":1}}`,
		r.ResourceVersion, mark, at.UTC().Format(time.RFC3339))
	job, err := c.Jobs.Patch(ctx, r.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("stop job %s: %w", r.Name, orMoved(err))
	}
	r.ResourceVersion = job.ResourceVersion
	return nil
}

// supersede stops the active Job if its runner cannot start and the object has changed since the Job was created. A
// corrected spec, such as a fixed image name, then need not wait for the Job's deadline.
func (p *pass) supersede(ctx context.Context) error {
	r := p.report.Decision.Run
	w := p.workloads[r.Name]
	if p.schedule == nil || r.Finished || r.Owner.UID != p.ref.UID || w.job.Annotations[annotationSuperseded] != "" {
		return nil
	}
	if !w.cannotStart(p.now().Sub(r.CreatedAt)) || !p.spec.newerThan(r) {
		return nil
	}
	if err := p.read.RequireLive(); err != nil {
		return err
	}
	current, err := p.ownerIsCurrent(ctx)
	if !current {
		return err
	}
	err = p.Clients.stop(ctx, r, annotationSuperseded, p.now())
	if errors.Is(err, errMoved) {
		p.report.After = changedAfter
		return nil
	}
	return err
}

// newerThan reports whether the spec has changed since the Job was created. Only the generation shows a
// change to the pod's settings.
func (r resolved) newerThan(run *Run) bool {
	hasNewInputs := run.InputsHash != "" && run.InputsHash != r.inputsHash // a restore has no hash
	return run.predates(r.Schedule.generation) || hasNewInputs
}

// markGeneration records on a new Job what [resolved.newerThan] compares.
func (r resolved) markGeneration(job *batchv1.Job) {
	if r.Schedule.generation > 0 {
		job.Annotations[annotationGeneration] = strconv.FormatInt(r.Schedule.generation, 10)
	}
}

// startsWithin is how long a Job may take to start its runner before it counts as stuck.
const startsWithin = 2 * time.Minute

// cannotStart reports whether a Job of this age seems stuck before its runner has ever run. That is so if the pod's
// status names an obstacle, or if startsWithin has passed. The time limit is needed because no status names a missing
// ServiceAccount or volume.
func (w workload) cannotStart(age time.Duration) bool {
	overdue := age > startsWithin
	if len(w.pods) != 1 {
		s := w.job.Status
		return overdue && len(w.pods) == 0 && s.StartTime != nil && s.Active+s.Failed+s.Succeeded == 0
	}
	pod := w.pods[0]
	ran := slices.ContainsFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
		return s.Name == RunnerContainer && (s.State.Waiting == nil || s.LastTerminationState.Terminated != nil || s.RestartCount > 0)
	})
	unschedulable := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable
	})
	return pod.Status.Phase == corev1.PodPending && !ran && (overdue || unschedulable || podOf(pod).Waiting != "")
}

// endedBesideSidecar returns how the runner's container has ended, if it will not be restarted and another container
// keeps the pod running. Otherwise it returns nil.
func endedBesideSidecar(pod *corev1.Pod) *corev1.ContainerStateTerminated {
	ownPolicy := slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == RunnerContainer && c.RestartPolicy != nil })
	if pod.Spec.RestartPolicy != corev1.RestartPolicyNever || ownPolicy {
		return nil
	}
	var end *corev1.ContainerStateTerminated
	sidecar := false
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == RunnerContainer {
			end = s.State.Terminated
		} else if s.State.Terminated == nil {
			sidecar = true
		}
	}
	if !sidecar || end == nil || lostByNode(end) {
		return nil
	}
	return end
}

// heldByInjected returns how the runner has ended, if only injected sidecars keep the Job running: containers that are
// not in the Job's pod template. Otherwise it returns nil. A container that [Template.Adjust] has added is waited for,
// because it may have work to finish.
func (w workload) heldByInjected() *corev1.ContainerStateTerminated {
	_, finished := reader.FinishedAt(w.job)
	if finished || len(w.pods) != 1 {
		return nil
	}
	for _, s := range w.pods[0].Status.ContainerStatuses {
		asked := slices.ContainsFunc(w.job.Spec.Template.Spec.Containers, func(c corev1.Container) bool { return c.Name == s.Name })
		if asked && s.State.Terminated == nil {
			return nil
		}
	}
	return endedBesideSidecar(w.pods[0])
}

// stopSidecars ends a Job that only injected containers keep running.
func (b *booking) stopSidecars(ctx context.Context) error {
	if b.workloads[b.Run.Name].heldByInjected() == nil {
		return nil
	}
	return b.Clients.stop(ctx, b.Run, jobmark.RunnerEnded, b.Run.FinishedAt)
}
