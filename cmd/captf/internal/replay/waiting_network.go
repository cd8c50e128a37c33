package replay

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// neverMet is a condition that nothing sets, so a pod with this readiness gate never becomes ready.
const neverMet = "captf.io/serves-requests"

// checkNetwork keeps requests away from the debug pod, and adds warnings about its network. If the Job has an
// application's labels, that application's Service selects the pod too, so the pod gets a readiness gate that is never
// met. The labels stay, because a NetworkPolicy or a cloud identity may need them.
func (w *Waiting) checkNetwork(ctx context.Context) {
	if w.isOfCAPTF() {
		w.Warnings = append(w.Warnings, "the pod lacks the label by which CAPTF's NetworkPolicy selects, so it may reach more or less than the Job")
	}
	if len(w.Pod.Labels) == 0 {
		return
	}
	gates := []corev1.PodReadinessGate{{ConditionType: neverMet}}
	services, err := w.api.Services(w.Pod.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		w.Pod.Spec.ReadinessGates = gates
		w.Warnings = append(w.Warnings, fmt.Sprintf("a Service may select the pod, so it never becomes ready; one that publishes unready addresses would still send it requests: %v", err))
		return
	}
	for _, s := range services.Items {
		if len(s.Spec.Selector) == 0 || !labels.SelectorFromSet(s.Spec.Selector).Matches(labels.Set(w.Pod.Labels)) {
			continue
		}
		w.Pod.Spec.ReadinessGates = gates
		if s.Spec.PublishNotReadyAddresses {
			w.Warnings = append(w.Warnings, "the Service "+s.Name+" selects the pod and publishes unready addresses, so it will send the pod requests: to avoid that, remove a label of its selector from the manifest")
		}
	}
}
