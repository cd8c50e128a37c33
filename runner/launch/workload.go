package launch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/podstart"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/launch/internal/reader"
	"github.com/captf/captf-runner/runner/naming"
)

// The Jobs of CAPTF's own controller have the same names and owner labels as ours, but not [LabelOp]. They are shown
// and their pods count as lock holders, but no pass records their outcomes or deletes them.
const (
	captfLabelOp   = "captf.infrastructure.cluster.x-k8s.io/op"
	captfContainer = "source"
)

func byCAPTF(job *batchv1.Job) bool {
	return job.Labels[captfLabelOp] != "" && job.Labels[LabelOp] == ""
}

// workload is a Job and its pods, as Kubernetes has them.
type workload struct {
	job  *batchv1.Job
	pods []*corev1.Pod
}

// workloads has what each [Run] was read from, by the name of its Job.
type workloads map[string]workload

// runsOf returns the Jobs that are the object's, oldest first and without their pods.
func runsOf(o naming.Object, jobs []*batchv1.Job) ([]Run, workloads) {
	var runs []Run
	from := workloads{}
	for _, job := range jobs {
		r, ours := runOf(o, job)
		if ours {
			runs = append(runs, r)
			from[r.Name] = workload{job: job}
		}
	}
	slices.SortStableFunc(runs, older)
	return runs, from
}

// older compares by creation time, which has a resolution of one second, and then by attempt.
func older(a, b Run) int {
	c := a.CreatedAt.Compare(b.CreatedAt)
	if c != 0 {
		return c
	}
	return a.Attempt - b.Attempt
}

// runOf reads a Job. It returns false if the Job is not one of the object's, whatever its labels
// say.
func runOf(o naming.Object, job *batchv1.Job) (Run, bool) {
	parsed, ok := naming.ParseJob(o, job.Name)
	if !ok {
		return Run{}, false
	}
	r := Run{
		Name: job.Name, UID: job.UID, ResourceVersion: job.ResourceVersion, Job: parsed,
		InputsHash: job.Annotations[annotationInputsHash], Tick: job.Annotations[AnnotationTick], Scope: ScopeOf(job),
		Approval: job.Annotations[AnnotationApproval], ForceUnlock: job.Annotations[annotationForceUnlock],
		LockVersion: job.Annotations[annotationLockVersion], StateVersion: job.Annotations[annotationStateVersion],
		CreatedAt: job.CreationTimestamp.Time, Owner: ownerOf(job), ByCAPTF: byCAPTF(job), request: requestOf(job),
	}
	r.generation, _ = strconv.ParseInt(job.Annotations[annotationGeneration], 10, 64) // 0 without the annotation
	of, isCopy := store.OriginalOf(job)
	if isCopy {
		r.copyUID = job.UID
		r.UID = cmp.Or(of.UID, job.UID)
		r.CreatedAt = of.Created
	}
	r.FinishedAt, r.Finished = reader.FinishedAt(job)
	if text, ok := job.Annotations[AnnotationOutcome]; ok {
		outcome, err := decodeOutcome(text)
		if err == nil {
			r.Outcome = &outcome
		}
	}
	// If the annotation with the outcome is damaged, the run does not count as dealt with, so that a pass records the
	// outcome again.
	r.Booked = r.Finished && r.Outcome != nil && job.Annotations[AnnotationBooked] == "true"
	return r, true
}

func ownerOf(job *batchv1.Job) corev1.ObjectReference {
	ref := metav1.GetControllerOf(job)
	if ref == nil {
		return corev1.ObjectReference{}
	}
	return corev1.ObjectReference{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, UID: ref.UID}
}

// addPods adds the pods to the runs, and to their workloads. It skips the runs whose outcomes are recorded and acted
// upon ([Run.Booked]), and reads nothing if that leaves no run.
func (w workloads) addPods(ctx context.Context, read reader.Reader, runs []Run) error {
	if !slices.ContainsFunc(runs, unbooked) {
		return nil
	}
	pods, err := read.Pods(ctx)
	if err != nil {
		return err
	}
	for _, pod := range pods {
		// Match by UID, because the Job's name would also match the pod of an earlier Job with that name.
		job := types.UID(pod.Labels[batchv1.ControllerUidLabel])
		i := slices.IndexFunc(runs, func(r Run) bool { return r.UID == job || r.jobUID() == job })
		if i < 0 || runs[i].Booked || (runs[i].isCopy() && !worksForCopy(pod)) {
			continue
		}
		r := &runs[i]
		r.Pods = append(r.Pods, podOf(pod))
		w[r.Name] = workload{w[r.Name].job, append(w[r.Name].pods, pod)}
	}
	for i := range runs {
		end := w[runs[i].Name].heldByInjected()
		if end != nil {
			runs[i].Finished = true
			runs[i].FinishedAt = end.FinishedAt.Time
		}
	}
	return nil
}

func unbooked(r Run) bool { return !r.Booked }

func podOf(pod *corev1.Pod) Pod {
	p := Pod{Name: pod.Name, Ended: podEnded(pod)}
	p.Waiting, p.Message = podstart.Obstacle(pod)
	return p
}

func podEnded(pod *corev1.Pod) bool {
	phase := runnerPhase(pod)
	return phase == corev1.PodSucceeded || phase == corev1.PodFailed
}

// runnerPhase returns the phase that the pod would have without its sidecars.
func runnerPhase(pod *corev1.Pod) corev1.PodPhase {
	end := endedBesideSidecar(pod)
	switch {
	case end == nil:
		return pod.Status.Phase
	case end.ExitCode == 0:
		return corev1.PodSucceeded
	}
	return corev1.PodFailed
}

// Cluster returns the name of the object's Cluster API cluster, from the label of the newest of its Jobs that has that
// label. The second result is false if no Job has the label. The name is empty for an object outside any cluster.
func (c Clients) Cluster(ctx context.Context, o naming.Object) (name string, named bool, err error) {
	jobs, err := c.live(o).JobsOfAnyone(ctx)
	if err != nil {
		return "", false, err
	}
	runs, from := runsOf(o, jobs)
	for _, r := range slices.Backward(runs) {
		name, named = from[r.Name].job.Labels[naming.LabelCluster]
		if named {
			return name, true, nil
		}
	}
	return "", false, nil
}

// Look returns the object's existing Jobs for display, oldest first. A run has its pods unless [Run.Booked] is true.
// Every finished run has an outcome, whether or not that is recorded on its Job. If the caller may not read ConfigMaps,
// the message of the outcome says that the result may be in one. Look changes nothing.
func (c Clients) Look(ctx context.Context, o naming.Object) ([]Run, error) {
	live := c.live(o)
	jobs, err := live.JobsOfAnyone(ctx)
	if err != nil {
		return nil, err
	}
	runs, from := runsOf(o, jobs)
	if err := from.addPods(ctx, live, runs); err != nil {
		return nil, fmt.Errorf("read the jobs of %s: %w", o, err)
	}
	for i := range runs {
		if r := &runs[i]; r.Finished && r.Outcome == nil {
			outcome, err := c.conclude(ctx, r.Op, from[r.Name])
			if err != nil && !apierrors.IsForbidden(err) {
				return nil, fmt.Errorf("read the jobs of %s: %w", o, err)
			}
			r.Outcome = &outcome
			if err != nil && outcome.Result == nil {
				r.Outcome.Message = strings.TrimLeft(r.Outcome.Message+"; its result may be in a ConfigMap, which could not be read: "+err.Error(), "; ")
			}
		}
	}
	err = c.settle(ctx, o, runs, from)
	if err != nil && !apierrors.IsForbidden(err) { // the Jobs are of use without the history
		return nil, fmt.Errorf("read the jobs of %s: %w", o, err)
	}
	return runs, nil
}
