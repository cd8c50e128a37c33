package lock_test

import (
	"context"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// object is an object whose lock and pods are in a real API server.
type object struct {
	naming.Object
	client kubernetes.Interface
}

func (o object) lease() string { return naming.LockLease(naming.Suffix(o.Object)) }

// pod returns the name of a pod of the object's first apply.
func (o object) pod(t *testing.T) string {
	t.Helper()
	return must[string](t)(naming.JobName(o.Object, naming.Apply, 1, "h2:x", "")) + "-x7k2p"
}

// check judges the lock with the permissions of this client.
func (o object) check(ctx context.Context, client kubernetes.Interface) (lock.Finding, error) {
	owns := func(pod string) bool { return naming.OwnsPod(o.Object, pod) }
	pods := launch.NewClients(client, o.Namespace).Phase
	return lock.Check(ctx, client.CoordinationV1().Leases(o.Namespace), o.lease(), owns, pods)
}

// hold creates this object's lock Lease from lease.
func (o object) hold(t *testing.T, lease *coordinationv1.Lease) {
	t.Helper()
	lease.Name, lease.ResourceVersion = o.lease(), ""
	must[*coordinationv1.Lease](t)(o.client.CoordinationV1().Leases(o.Namespace).Create(t.Context(), lease, metav1.CreateOptions{}))
}

// run creates a pod in a phase. A finalizer keeps a terminating one, since no kubelet runs here.
func (o object) run(t *testing.T, namespace, name string, phase corev1.PodPhase, terminating bool) {
	t.Helper()
	pods := o.client.CoreV1().Pods(namespace)
	pod := &corev1.Pod{
		Name: name,
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "runner", Image: "example.test/none"}}},
	}
	if terminating {
		pod.Finalizers = []string{"example.test/held"}
	}
	pod = must[*corev1.Pod](t)(pods.Create(t.Context(), pod, metav1.CreateOptions{}))
	pod.Status.Phase = phase
	must[*corev1.Pod](t)(pods.UpdateStatus(t.Context(), pod, metav1.UpdateOptions{}))
	if terminating {
		if err := pods.Delete(t.Context(), name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}
