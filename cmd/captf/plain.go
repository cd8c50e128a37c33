package main

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// withPods returns the history with the current status of each run of a user's own Job that has not recorded its end.
// It takes that status from the run's pod. It fetches each pod by a list with a field selector, because a user of captf
// status may lack the right to get pods. If the user may not list pods either, the run's outcome is Unknown.
func (cl *cluster) withPods(ctx context.Context, namespace string, h history.History) (history.History, error) {
	pods, reasons := map[string]history.Pod{}, map[string]string{}
	for _, r := range h.Runs {
		if !r.RunsInPod() {
			continue
		}
		name := r.Plain.Pod
		list, err := cl.client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
		if apierrors.IsForbidden(err) {
			break
		}
		if err != nil {
			return h, fmt.Errorf("find pod %s: %w", name, err)
		}
		pods[name] = history.Pod{}
		for _, pod := range list.Items {
			pods[name] = history.Pod{UID: string(pod.UID), Ended: pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed}
			reasons[name] = reasonOf(pod)
		}
	}
	h = h.WithPods(pods)
	for i, r := range h.Runs {
		if !r.RunsInPod() {
			continue
		}
		if _, wasRead := pods[r.Plain.Pod]; !wasRead {
			h.Runs[i].Outcome, h.Runs[i].Reason = history.Unknown, "pod-unreadable"
		} else {
			h.Runs[i].Reason = reasons[r.Plain.Pod]
		}
	}
	return h, nil
}

// reasonOf returns the reason to show for a run that has not recorded its end: that its pod is being deleted, or that
// the runner has ended while a sidecar keeps the pod running. Otherwise it returns "". The user has named the pod's
// containers, so the runner's is recognised by the result in its termination message.
func reasonOf(pod corev1.Pod) string {
	statuses := pod.Status.ContainerStatuses
	runs := func(c corev1.ContainerStatus) bool { return c.State.Running != nil }
	isEndedRunner := func(c corev1.ContainerStatus) bool {
		if c.State.Terminated == nil {
			return false
		}
		_, err := result.Decode([]byte(c.State.Terminated.Message))
		return err == nil
	}
	switch {
	case pod.DeletionTimestamp != nil:
		return history.ReasonStopping
	case pod.Spec.RestartPolicy == corev1.RestartPolicyNever && slices.ContainsFunc(statuses, isEndedRunner) && slices.ContainsFunc(statuses, runs):
		return history.ReasonRunnerEnded
	}
	return ""
}

// plainPlans converts the finished runs of users' own Jobs from the history to [launch.Run] values. It fills in only
// the fields that [shownPlan.fate] reads.
func plainPlans(h history.History) (runs []launch.Run) {
	for _, r := range h.Runs {
		if r.Plain == nil || r.Finished.IsZero() {
			continue
		}
		res := &result.Result{}
		if r.Plan != nil {
			res.Plan = &result.Plan{Hash: r.Plan.Hash, Review: naming.PlanSecret(r.Job)}
		}
		runs = append(runs, launch.Run{
			Op: r.Op, Name: r.Name(), CreatedAt: r.Started, Outcome: &launch.Outcome{Verdict: launch.Verdict(r.Outcome), Result: res},
		})
	}
	return runs
}

// plainAwaitsRecovery takes the name of a Secret with the diff of a plan. It reports whether a user's own Job made that
// plan, and the plan got no hash because a recovery has to run first. Only the newest run with that Secret counts,
// because a later Job of the same name replaces the diff.
func plainAwaitsRecovery(h history.History, secret string) bool {
	for _, r := range slices.Backward(h.Runs) {
		if r.Plain != nil && r.Plan != nil && naming.PlanSecret(r.Job) == secret {
			return r.Op == naming.Plan && r.Plan.Hash == "" && !r.Keyless
		}
	}
	return false
}
