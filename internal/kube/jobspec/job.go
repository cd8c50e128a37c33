// Package jobspec builds the Job that runs captf-runner, and checks what users change in it. It makes
// no requests.
package jobspec

import (
	"maps"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/result"
)

// Spec has everything in which two Jobs can differ.
type Spec struct {
	// Meta is the metadata of the Job. The pod gets the same labels.
	Meta metav1.ObjectMeta
	// Deadline and Grace are in seconds.
	Deadline, Grace int64
	// Undisturbed asks autoscalers not to evict the pod.
	Undisturbed bool

	// Image is the image with tofu or terraform, in which the runner runs. An init container copies the runner from
	// RunnerImage.
	Image, RunnerImage string
	PullPolicy         corev1.PullPolicy
	PullSecrets        []string
	ServiceAccount     string
	Resources          corev1.ResourceRequirements

	// Args, Env and EnvFrom are the arguments and the environment of the runner's container.
	Args    []string
	Env     []corev1.EnvVar
	EnvFrom []corev1.EnvFromSource

	// Root names the Secrets with the files of the root, and Backup the Secrets with the state to restore.
	Root, Backup []string
	// PlanKey names the Secret with the key for plan hashes, if the run needs it.
	PlanKey string
	// ProviderCache names a PersistentVolumeClaim, if there is one.
	ProviderCache string
}

// Job returns the Job. It has one pod, which is never restarted.
func (s Spec) Job() *batchv1.Job {
	return &batchv1.Job{
		APIVersion: "batch/v1", Kind: "Job",
		ObjectMeta: s.Meta,
		Spec: batchv1.JobSpec{
			BackoffLimit:          new(int32(0)),
			ActiveDeadlineSeconds: new(s.Deadline),
			PodFailurePolicy:      podFailurePolicy(),
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{
					// a copy, because [Adjust] may change the labels of only the Job or only the pod
					Labels:      maps.Clone(s.Meta.Labels),
					Annotations: s.podAnnotations(),
				},
				Spec: s.pod(),
			},
		},
	}
}

// podFailurePolicy makes the Job's condition preserve why the pod failed, since the pod may be gone when someone looks.
//
// The first rule that matches counts. The exit codes of real failures come before the rule for a disruption, because a
// provider's error during a drain is still a failure. Exit code 3 comes last, because a runner exits with 3 after any
// stop, and only the disruption shows that no person wanted the stop.
func podFailurePolicy() *batchv1.PodFailurePolicy {
	code := func(codes ...int32) batchv1.PodFailurePolicyRule {
		return batchv1.PodFailurePolicyRule{
			Action: batchv1.PodFailurePolicyActionFailJob,
			OnExitCodes: &batchv1.PodFailurePolicyOnExitCodesRequirement{
				ContainerName: new(RunnerContainer), Operator: batchv1.PodFailurePolicyOnExitCodesOpIn, Values: codes,
			},
		}
	}
	return &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{
		code(result.ExitFailed, result.ExitUsage, result.ExitPerson),
		{
			Action: batchv1.PodFailurePolicyActionFailJob,
			OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{
				{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue},
			},
		},
		code(result.ExitRetry),
	}}
}
