package launch

import (
	"fmt"
	"maps"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
)

// adjust calls the template's Adjust hook, and returns an error if the hook changed something that
// passes rely on.
func (t Template) adjust(job *batchv1.Job) error {
	if t.Adjust == nil {
		return nil
	}
	before := job.DeepCopy()
	t.Adjust(job)
	if err := checkFixed(before, job); err != nil {
		return fmt.Errorf("job template: Adjust %w", err)
	}
	return nil
}

// checkFixed returns an error if job differs from before in something that passes rely on.
func checkFixed(before, job *batchv1.Job) error {
	was, is := fixed(before), fixed(job)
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

// markChange has labels or annotations that passes read, before and after a change.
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

// fixed returns the parts of a Job that Adjust must not change. A Job is found by its name and
// owner, has exactly one pod, and stays until it is booked. The deadline and the grace period are
// also arguments of the runner, whose termination message is the result. The pod's host name
// identifies the holder of the lock.
func fixed(job *batchv1.Job) []part {
	spec, pod := *job.Spec.DeepCopy(), &job.Spec.Template.Spec
	spec.Template, spec.Suspend = corev1.PodTemplateSpec{}, nil // a queue may suspend the Job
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
