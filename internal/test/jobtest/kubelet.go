// Package jobtest simulates the Job controller, the kubelet and the runner, for tests on an API
// server that has none of them. It creates a Job's pod, writes what a runner would write, and sets
// the status of both. The tests in e2e/ use real pods.
package jobtest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/kube/upsert"
	"github.com/captf/captf-runner/internal/state/chunked"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Kubelet simulates the runs of one stack's Jobs.
type Kubelet struct {
	Client kubernetes.Interface
	Object naming.Object
	// Node is the node of the pods, if any.
	Node string
	// Resources is the number of resources in each state that the Kubelet writes.
	Resources int
	// Tainted is true if the resources in the written states are tainted.
	Tainted bool
}

// End is how a Job ends.
type End struct {
	Message string // the termination message
	Code    int32
	Reason  string // the reason of the container's termination, such as OOMKilled
	// Condition is the reason of the Job's Failed condition, empty for success.
	Condition string
	NoPod     bool   // the pod is gone
	Serial    int    // serial of the state that the Job writes; 0 for no state
	Outputs   string // the outputs of the state that the Job writes, as JSON
	Disrupted bool
	// Vouches adds the version of the written state to the Message, as the runner does for captf launch.
	Vouches  bool
	Evicted  string // the message of the kubelet, if it has evicted the pod
	Rejected string // the reason of the kubelet, if it has refused to start the pod
}

// The two usual ways in which a Job ends.
var (
	Succeeded = End{Message: `{"version":1,"op":"apply","error":null}`, Serial: 1, Vouches: true}
	Failed    = End{Message: `{"version":1,"op":"apply","error":{"kind":"step","reason":"provider","step":"apply","tail":"no quota"}}`, Code: 1, Condition: batchv1.JobReasonPodFailurePolicy}
)

// Unfinished is an apply that fails after it has created a resource.
var Unfinished = End{
	Message: `{"version":1,"op":"apply","changes":{"add":1},"ephemeral":["token"],"error":{"kind":"step","reason":"provider","step":"apply","tail":"no quota"}}`,
	Code:    1, Condition: batchv1.JobReasonPodFailurePolicy, Serial: 2,
}

// Run takes a Job from its creation to its end.
func (k Kubelet) Run(ctx context.Context, name string, e End) error {
	job, err := k.Client.BatchV1().Jobs(k.Object.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if _, err := k.Client.CoreV1().Secrets(k.Object.Namespace).Get(ctx, name+"-config", metav1.GetOptions{}); err != nil {
		return fmt.Errorf("the pod of job %s cannot start: %w", name, err)
	}
	pod, err := k.startPod(ctx, job)
	if err != nil {
		return err
	}
	if e.Serial > 0 {
		if err := k.WriteState(ctx, e.Serial, e.Outputs); err != nil {
			return err
		}
	}
	if rest, isResult := strings.CutSuffix(e.Message, "}"); isResult && e.Vouches && e.Serial > 0 {
		first, err := k.Client.CoreV1().Secrets(k.Object.Namespace).Get(ctx, naming.StateSecret(naming.Suffix(k.Object), 0), metav1.GetOptions{})
		if err != nil {
			return err
		}
		e.Message = fmt.Sprintf(`%s,"stateVersion":%q}`, rest, chunked.Version([]state.Chunk{{Name: first.Name, Data: first.Data[state.DataKey]}}))
	}
	if err := k.EndPod(ctx, pod, e); err != nil {
		return err
	}
	return k.endJob(ctx, job, e)
}

// Expire ends a Job that has reached its deadline without a pod.
func (k Kubelet) Expire(ctx context.Context, name string) error {
	job, err := k.Client.BatchV1().Jobs(k.Object.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	return k.endJob(ctx, job, End{Condition: batchv1.JobReasonDeadlineExceeded})
}

func (k Kubelet) startPod(ctx context.Context, job *batchv1.Job) (*corev1.Pod, error) {
	labels := map[string]string{batchv1.JobNameLabel: job.Name, batchv1.ControllerUidLabel: string(job.UID)}
	maps.Copy(labels, job.Spec.Template.Labels)
	pod := &corev1.Pod{Name: job.Name + "-x1y2z", Labels: labels, Spec: job.Spec.Template.Spec}
	pod.Spec.NodeName = k.Node
	pods := k.Client.CoreV1().Pods(job.Namespace)
	made, err := pods.Create(ctx, pod, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	made.Status.Phase = corev1.PodRunning
	return pods.UpdateStatus(ctx, made, metav1.UpdateOptions{})
}

// EndPod sets the status of a pod that has ended, and leaves its Job to a real Job controller.
func (k Kubelet) EndPod(ctx context.Context, pod *corev1.Pod, e End) error {
	pods := k.Client.CoreV1().Pods(pod.Namespace)
	if e.NoPod {
		return pods.Delete(ctx, pod.Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))})
	}
	pod.Status.Phase = corev1.PodSucceeded
	if e.Code != 0 {
		pod.Status.Phase = corev1.PodFailed
	}
	if e.Evicted != "" {
		pod.Status.Reason, pod.Status.Message = "Evicted", e.Evicted
	}
	if e.Disrupted {
		pod.Status.Conditions = append(pod.Status.Conditions, corev1.PodCondition{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue})
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "runner", State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{ExitCode: e.Code, Message: e.Message, Reason: e.Reason},
	}}}
	if e.Rejected != "" {
		pod.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: e.Rejected, Message: "Pod was rejected: " + e.Rejected}
	}
	_, err := pods.Patch(ctx, pod.Name, types.MergePatchType, statusPatch(pod.Status), metav1.PatchOptions{}, "status")
	return err
}

// statusPatch returns a merge patch that sets only the status. Unlike an update, it does not conflict with a launcher
// or a controller that has changed the metadata meanwhile.
func statusPatch[T corev1.PodStatus | batchv1.JobStatus](status T) []byte {
	patch, _ := json.Marshal(map[string]T{"status": status}) // cannot fail for these types
	return patch
}

func (k Kubelet) endJob(ctx context.Context, job *batchv1.Job, e End) error {
	at := metav1.Now()
	condition := func(t batchv1.JobConditionType) batchv1.JobCondition {
		message := ""
		if e.Condition == batchv1.JobReasonPodFailurePolicy {
			message = fmt.Sprintf("Container runner for pod %s/%s-x1y2z failed with exit code %d matching FailJob rule at index 0", job.Namespace, job.Name, e.Code)
		}
		if e.Condition == batchv1.JobReasonPodFailurePolicy && e.Disrupted && !slices.Contains([]int32{1, 2, 4}, e.Code) {
			message = fmt.Sprintf("Pod %s/%s-x1y2z has condition DisruptionTarget matching FailJob rule at index 1", job.Namespace, job.Name)
		}
		if e.Condition == batchv1.JobReasonBackoffLimitExceeded {
			message = "Job has reached the specified backoff limit"
		}
		return batchv1.JobCondition{Type: t, Status: corev1.ConditionTrue, Reason: e.Condition, Message: message, LastTransitionTime: at}
	}
	job.Status.StartTime = &at
	if e.Condition == "" {
		job.Status.CompletionTime, job.Status.Succeeded = &at, 1
		job.Status.Conditions = []batchv1.JobCondition{condition(batchv1.JobSuccessCriteriaMet), condition(batchv1.JobComplete)}
	} else {
		job.Status.Failed = 1
		job.Status.Conditions = []batchv1.JobCondition{condition(batchv1.JobFailureTarget), condition(batchv1.JobFailed)}
	}
	_, err := k.Client.BatchV1().Jobs(job.Namespace).Patch(ctx, job.Name, types.MergePatchType, statusPatch(job.Status), metav1.PatchOptions{}, "status")
	return err
}

// WriteState writes the state as the backend does, and leaves its lock free.
func (k Kubelet) WriteState(ctx context.Context, serial int, outputs string) error {
	resources := make([]string, k.Resources)
	var status string
	if k.Tainted {
		status = `"status":"tainted",`
	}
	for i := range resources {
		resources[i] = fmt.Sprintf(`{"mode":"managed","type":"a","name":"r%d","instances":[{%s"attributes":{"id":%q}}]}`, i, status, naming.Suffix(k.Object)) // no two stacks share an object
	}
	state := fmt.Appendf(nil, `{"version":4,"terraform_version":"1.9.0","serial":%d,"lineage":"l-1","outputs":%s,"resources":[%s]}`,
		serial, cmp.Or(outputs, "{}"), strings.Join(resources, ","))
	owned, err := naming.Labels(k.Object)
	if err != nil {
		return err
	}
	suffix := naming.Suffix(k.Object)
	secret := &corev1.Secret{
		Name: naming.StateSecret(suffix, 0), Labels: naming.BackendSelector(suffix, owned),
		Data: map[string][]byte{"tfstate": tfstate.Compress(state)},
	}
	secrets := k.Client.CoreV1().Secrets(k.Object.Namespace)
	_, err = secrets.Create(ctx, secret, metav1.CreateOptions{})
	if upsert.MayExist(err) {
		old, errGet := secrets.Get(ctx, secret.Name, metav1.GetOptions{})
		if errGet != nil {
			return errGet
		}
		old.Data = secret.Data
		_, err = secrets.Update(ctx, old, metav1.UpdateOptions{})
	}
	if err != nil {
		return err
	}
	return k.Lock(ctx, "", "")
}

// Lock writes the lock Lease. An empty id releases the lock.
func (k Kubelet) Lock(ctx context.Context, id, who string) error {
	leases := k.Client.CoordinationV1().Leases(k.Object.Namespace)
	name := naming.LockLease(naming.Suffix(k.Object))
	l, err := leases.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		l, err = leases.Create(ctx, &coordinationv1.Lease{Name: name}, metav1.CreateOptions{})
	}
	if err != nil {
		return err
	}
	l.Annotations, l.Spec.HolderIdentity = map[string]string{"touched": time.Now().String()}, nil
	if id != "" {
		l.Spec.HolderIdentity = &id
		l.Annotations[lock.InfoAnnotation] = fmt.Sprintf(`{"ID":%q,"Operation":"OperationTypeApply","Who":%q,"Created":"2026-11-30T08:00:00Z"}`, id, who)
	}
	_, err = leases.Update(ctx, l, metav1.UpdateOptions{})
	return err
}
