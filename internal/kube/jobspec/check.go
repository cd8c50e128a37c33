package jobspec

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/captf/captf-runner/internal/stored/label"
)

// checkFixed compares a changed Job with its earlier version. It returns an error if they differ in something that the
// launcher relies on: one of the parts that [fixed] returns, or an existing label or annotation.
func checkFixed(before, job *batchv1.Job) error {
	was := fixed(before)
	is := fixed(job)
	for i := range was {
		if !equality.Semantic.DeepEqual(was[i].value, is[i].value) {
			return fmt.Errorf("changed %s: leave it as it is", was[i].name)
		}
	}
	for _, meta := range marks(before, job) {
		kept := maps.Clone(meta.is)
		maps.DeleteFunc(kept, func(key, _ string) bool { _, ours := meta.was[key]; return !ours })
		if !maps.Equal(kept, meta.was) {
			return fmt.Errorf("changed %s: it may only add some", meta.name)
		}
	}
	return nil
}

// markChange is one map of labels or annotations of a Job, before and after [Patch] or [Adjust] has changed it.
type markChange struct {
	name    string
	was, is map[string]string
}

func marks(before, job *batchv1.Job) []markChange {
	return []markChange{
		{"labels of the Job", before.Labels, job.Labels},
		{"annotations of the Job", before.Annotations, job.Annotations},
		{"labels of the pod", before.Spec.Template.Labels, job.Spec.Template.Labels},
	}
}

type part struct {
	name  string
	value any
}

// fixed returns the parts of a Job that neither [Patch] nor [Adjust] may change, for these reasons:
//
//   - The launcher finds a Job by its name and its owner. It needs the Job to have exactly one pod, and to stay until
//     its outcome is recorded.
//   - The deadline and the grace period are also arguments of the runner.
//   - The runner's termination message is the result.
//   - The pod's host name identifies the holder of the state lock.
func fixed(job *batchv1.Job) []part {
	spec := *job.Spec.DeepCopy()
	pod := &job.Spec.Template.Spec
	spec.Template = corev1.PodTemplateSpec{}
	spec.Suspend = nil // a queue may suspend the Job
	parts := []part{
		{"the Job's name, namespace or owners", []any{job.Name, job.GenerateName, job.Namespace, job.OwnerReferences}},
		{"the Job's spec besides suspend and the pod template", spec},
		{"the pod's restartPolicy", pod.RestartPolicy},
		{"the pod's terminationGracePeriodSeconds", pod.TerminationGracePeriodSeconds},
		{"the pod's host name", []any{pod.HostNetwork, pod.Hostname, pod.HostnameOverride, pod.SetHostnameAsFQDN}},
	}
	var runner corev1.Container
	for _, c := range pod.Containers {
		if c.Name == RunnerContainer {
			runner = c
		}
	}
	return append(parts,
		part{"command or arguments of container " + RunnerContainer, [][]string{runner.Command, runner.Args}},
		part{"the termination message of container " + RunnerContainer, []any{runner.TerminationMessagePath, runner.TerminationMessagePolicy}},
	)
}

// checkMarks refuses invalid labels, and new labels and annotations with the prefix captf.io/, which the launcher would
// mistake for its own.
func checkMarks(was, is *batchv1.Job) error {
	for _, m := range marks(was, is) {
		for _, key := range slices.Sorted(maps.Keys(m.is)) {
			if _, old := m.was[key]; !old && strings.HasPrefix(key, label.Prefix) {
				return fmt.Errorf("added %s to the %s: names that start with %s are the launcher's", key, m.name, label.Prefix)
			}
		}
	}
	invalid := slices.Concat(
		metav1validation.ValidateLabels(is.Labels, field.NewPath("metadata.labels")),
		metav1validation.ValidateLabels(is.Spec.Template.Labels, field.NewPath("spec.template.metadata.labels")),
		metav1validation.ValidateLabels(is.Spec.Template.Spec.NodeSelector, field.NewPath("spec.template.spec.nodeSelector")))
	if len(invalid) > 0 {
		return fmt.Errorf("has a bad label: %w", invalid.ToAggregate())
	}
	return nil
}

// checkPod returns an error if a patch has added a container to the pod, or has changed its ServiceAccount, containers
// or volumes. A patch may add init containers, volumes, mounts and environment variables. Of the existing volumes, only
// the work volume may be replaced, or get a limit.
//
// The changes of [Adjust] are not checked this strictly, because a slip is more likely in a patch file: there, a
// misspelt name adds a container.
func checkPod(was, is *corev1.PodSpec) error {
	if is.ServiceAccountName != was.ServiceAccountName {
		return errors.New("changed the ServiceAccount: name it with --service-account or Template.ServiceAccount")
	}
	for _, volume := range was.Volumes {
		same := func(v corev1.Volume) bool {
			return v.Name == volume.Name && (v.Name == workVolume || equality.Semantic.DeepEqual(v, volume))
		}
		if !slices.ContainsFunc(is.Volumes, same) {
			return fmt.Errorf("changed volume %s: leave it as it is", volume.Name)
		}
	}
	for _, c := range is.Containers {
		if c.Name != RunnerContainer {
			return fmt.Errorf("added container %q beside %q, and the Job would wait for it: a sidecar goes into initContainers, with restartPolicy Always", c.Name, RunnerContainer)
		}
	}
	all := slices.Concat(is.InitContainers, is.Containers)
	for _, c := range all {
		if c.Image == "" {
			return fmt.Errorf("left container %q without an image: the launcher's own are %q and %q", c.Name, was.InitContainers[0].Name, RunnerContainer)
		}
		for _, rule := range c.RestartPolicyRules {
			if rule.Action == corev1.ContainerRestartRuleActionRestartAllContainers {
				return fmt.Errorf("gave container %q the action %s, which would restart the runner in its pod: use Restart", c.Name, rule.Action)
			}
		}
		for _, mount := range c.VolumeMounts {
			if !slices.ContainsFunc(is.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name }) {
				return fmt.Errorf("mounts volume %q, which the pod does not have", mount.Name)
			}
		}
	}
	for _, c := range slices.Concat(was.InitContainers, was.Containers) {
		if !slices.ContainsFunc(all, func(now corev1.Container) bool { return extends(now, c) }) {
			return fmt.Errorf("changed the image, command, restartPolicy, variables or mounts of container %s: it may only add variables and mounts", c.Name)
		}
	}
	return nil
}

// extends reports whether a patched container, the first argument, only adds to the original container: it has the same
// name, image, command and arguments, no restart policy, and still all variables and mounts of the original.
func extends(is, was corev1.Container) bool {
	return is.Name == was.Name && is.Image == was.Image && is.RestartPolicy == nil && slices.Equal(is.Command, was.Command) && slices.Equal(is.Args, was.Args) &&
		hasAll(is.Env, was.Env) && hasAll(is.EnvFrom, was.EnvFrom) && hasAll(is.VolumeMounts, was.VolumeMounts)
}

func hasAll[T any](list, wanted []T) bool {
	for _, w := range wanted {
		if !slices.ContainsFunc(list, func(v T) bool { return equality.Semantic.DeepEqual(v, w) }) {
			return false
		}
	}
	return true
}
