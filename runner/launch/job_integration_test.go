//go:build integration

package launch

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/naming"
)

// The API server accepts every Job, and its pod in a namespace that enforces the restricted
// standard. No kubelet runs it.
func TestNewJobIsAccepted(t *testing.T) {
	server := kubetest.Shared(t)
	client, namespace := server.Clientset(), server.Namespace(t)
	ns, err := client.CoreV1().Namespaces().Get(t.Context(), namespace, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ns.Labels["pod-security.kubernetes.io/enforce"] = "restricted"
	if _, err := client.CoreV1().Namespaces().Update(t.Context(), ns, metav1.UpdateOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, op := range naming.Ops() {
		job, err := NewJob(order(t, op, func(o *Order) {
			o.Object.Namespace = namespace
			o.Chunks = []string{"backup"}
		}))
		if err != nil {
			t.Fatal(err)
		}
		made, err := client.BatchV1().Jobs(namespace).Create(t.Context(), job, metav1.CreateOptions{FieldValidation: "Strict"})
		if err != nil {
			t.Errorf("%s: %v", op, err)
			continue
		}
		pod := &corev1.Pod{GenerateName: made.Name + "-", Spec: made.Spec.Template.Spec}
		if _, err := client.CoreV1().Pods(namespace).Create(t.Context(), pod, metav1.CreateOptions{}); err != nil {
			t.Errorf("%s: its pod: %v", op, err)
		}
	}
}
