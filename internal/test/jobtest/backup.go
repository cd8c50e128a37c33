package jobtest

import (
	"context"
	"errors"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
)

// Backup imitates Velero for the objects that stacks have in one namespace.
type Backup struct {
	Secrets    []corev1.Secret
	ConfigMaps []corev1.ConfigMap
	Pods       []corev1.Pod
	Jobs       []batchv1.Job
	Leases     []coordinationv1.Lease

	client    kubernetes.Interface
	namespace string
}

// BackUp reads the objects of a namespace.
func BackUp(ctx context.Context, client kubernetes.Interface, namespace string) (*Backup, error) {
	all := metav1.ListOptions{}
	secrets, errSecrets := client.CoreV1().Secrets(namespace).List(ctx, all)
	configMaps, errConfigMaps := client.CoreV1().ConfigMaps(namespace).List(ctx, all)
	pods, errPods := client.CoreV1().Pods(namespace).List(ctx, all)
	jobs, errJobs := client.BatchV1().Jobs(namespace).List(ctx, all)
	leases, errLeases := client.CoordinationV1().Leases(namespace).List(ctx, all)
	if err := errors.Join(errSecrets, errConfigMaps, errPods, errJobs, errLeases); err != nil {
		return nil, err
	}
	return &Backup{secrets.Items, configMaps.Items, pods.Items, jobs.Items, leases.Items, client, namespace}, nil
}

// Restore empties the namespace, and creates the objects anew: without their UIDs, owners and status, and without
// the Jobs that have completed and the pods that have ended. A pod keeps the labels of its old Job.
func (b *Backup) Restore(ctx context.Context) error {
	if err := b.empty(ctx); err != nil {
		return err
	}
	core := b.client.CoreV1()
	var errs []error
	for _, secret := range b.Secrets {
		errs = append(errs, createAnew(ctx, core.Secrets(b.namespace).Create, &secret))
	}
	for _, configMap := range b.ConfigMaps {
		errs = append(errs, createAnew(ctx, core.ConfigMaps(b.namespace).Create, &configMap))
	}
	for _, pod := range b.Pods {
		if pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed {
			errs = append(errs, createAnew(ctx, core.Pods(b.namespace).Create, &pod))
		}
	}
	for _, job := range b.Jobs {
		if job.Status.CompletionTime == nil {
			errs = append(errs, createAnew(ctx, b.client.BatchV1().Jobs(b.namespace).Create, withoutSelector(job)))
		}
	}
	for _, lease := range b.Leases {
		errs = append(errs, createAnew(ctx, b.client.CoordinationV1().Leases(b.namespace).Create, &lease))
	}
	return errors.Join(errs...)
}

func (b *Backup) empty(ctx context.Context) error {
	atOnce := metav1.DeleteOptions{GracePeriodSeconds: new(int64(0)), PropagationPolicy: new(metav1.DeletePropagationBackground)}
	all := metav1.ListOptions{}
	core := b.client.CoreV1()
	err := errors.Join(
		b.client.BatchV1().Jobs(b.namespace).DeleteCollection(ctx, atOnce, all),
		core.Pods(b.namespace).DeleteCollection(ctx, atOnce, all),
		core.Secrets(b.namespace).DeleteCollection(ctx, atOnce, all),
		core.ConfigMaps(b.namespace).DeleteCollection(ctx, atOnce, all),
		b.client.CoordinationV1().Leases(b.namespace).DeleteCollection(ctx, atOnce, all))
	if err != nil {
		return err
	}
	// A real Job controller has to take its finalizer off the pods.
	return wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		pods, err := core.Pods(b.namespace).List(ctx, all)
		return err == nil && len(pods.Items) == 0, err
	})
}

// createAnew creates an object without its old UID, resource version, creation time and owners. The API server drops
// the status itself.
func createAnew[T metav1.Object](ctx context.Context, create func(context.Context, T, metav1.CreateOptions) (T, error), object T) error {
	object.SetUID("")
	object.SetResourceVersion("")
	object.SetCreationTimestamp(metav1.Time{})
	object.SetOwnerReferences(nil)
	_, err := create(ctx, object, metav1.CreateOptions{})
	return err
}

// withoutSelector removes what the API server derives from the UID of a Job.
func withoutSelector(job batchv1.Job) *batchv1.Job {
	bare := job.DeepCopy()
	bare.Spec.Selector = nil
	delete(bare.Spec.Template.Labels, "controller-uid")
	delete(bare.Spec.Template.Labels, batchv1.ControllerUidLabel)
	return bare
}
