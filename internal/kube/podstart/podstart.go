// Package podstart says why a pod does not start.
package podstart

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// Obstacle returns why a container of the pod is waiting, such as ImagePullBackOff. It returns empty strings for a pod
// that is starting normally.
func Obstacle(pod *corev1.Pod) (reason, message string) {
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		w := s.State.Waiting
		if w != nil && w.Reason != "PodInitializing" && w.Reason != "ContainerCreating" {
			reason, message = w.Reason, w.Message
		}
	}
	return reason, message
}
