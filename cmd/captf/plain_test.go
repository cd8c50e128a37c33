package main

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/stored/history"
)

func TestOnlyAResultShowsThatTheRunnerHasEnded(t *testing.T) {
	const left = `{"version":1,"error":null}`
	running := corev1.ContainerStatus{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	ended := func(message string) corev1.ContainerStatus {
		return corev1.ContainerStatus{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: message}}}
	}
	for name, row := range map[string]struct {
		policy     corev1.RestartPolicy
		containers []corev1.ContainerStatus
		want       string
	}{
		"a sidecar is left":       {corev1.RestartPolicyNever, []corev1.ContainerStatus{running, ended(left)}, history.ReasonRunnerEnded},
		"the sidecar has ended":   {corev1.RestartPolicyNever, []corev1.ContainerStatus{running, ended("done")}, ""},
		"the pod is about to end": {corev1.RestartPolicyNever, []corev1.ContainerStatus{ended(left)}, ""},
		"the runner restarts":     {corev1.RestartPolicyOnFailure, []corev1.ContainerStatus{running, ended(left)}, ""},
	} {
		pod := corev1.Pod{Spec: corev1.PodSpec{RestartPolicy: row.policy}, Status: corev1.PodStatus{ContainerStatuses: row.containers}}
		if got := reasonOf(pod); got != row.want {
			t.Errorf("%s: %q, want %q", name, got, row.want)
		}
	}
}
