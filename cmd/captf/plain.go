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

// withPods judges the plain runs that have not recorded their end. It lists each pod by its name, because status has no
// right to get any. For a user who may not list pods, the outcome of such a run is unknown.
func (cl *cluster) withPods(ctx context.Context, namespace string, h history.History) (history.History, error) {
	pods, stopping := map[string]history.Pod{}, map[string]bool{}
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
			stopping[name] = pod.DeletionTimestamp != nil
		}
	}
	h = h.WithPods(pods)
	for i, r := range h.Runs {
		if !r.RunsInPod() {
			continue
		}
		if _, wasRead := pods[r.Plain.Pod]; !wasRead {
			h.Runs[i].Outcome, h.Runs[i].Reason = history.Unknown, "pod-unreadable"
		} else if stopping[r.Plain.Pod] {
			h.Runs[i].Reason = history.ReasonStopping
		}
	}
	return h, nil
}

// plainPlans returns the plain runs that have ended, with as much as [shownPlan.fate] needs of a launched one.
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
			Job: naming.Job{Op: r.Op}, Name: r.Name(), CreatedAt: r.Started, Outcome: &launch.Outcome{Verdict: launch.Verdict(r.Outcome), Result: res},
		})
	}
	return runs
}

// plainAwaitsRecovery reports whether the diff in this Secret is that of a plain plan without a hash. A later Job of the
// same name replaces the diff.
func plainAwaitsRecovery(h history.History, secret string) bool {
	for _, r := range slices.Backward(h.Runs) {
		if r.Plain != nil && r.Plan != nil && naming.PlanSecret(r.Job) == secret {
			return r.Op == naming.Plan && r.Plan.Hash == ""
		}
	}
	return false
}
