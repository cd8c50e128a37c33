package replay

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	typedv1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// WaitingRunner is the path by which kubectl exec starts the runner in a [Waiting] pod.
const WaitingRunner = runnerPath + "/" + runflag.WaitingLink

const waitSeconds = 2 * 60 * 60

// Waiting is a replay in the cluster: a pod that only waits. Its own process prints nothing, because whoever reads
// logs would see the secrets of a shell.
type Waiting struct {
	*Replay
	Pod      *corev1.Pod // its first container is the runner's
	Warnings []string    // about its network
}

// InPod makes such a pod from a Job's template. It reads what the Job refers to, and leaves it to the kubelet to fill that in.
func InPod(ctx context.Context, api typedv1.CoreV1Interface, job *batchv1.Job, options Options) (*Waiting, error) {
	r := newReplay(api, job, options)
	r.inPod = true
	if err := r.readJob(ctx); err != nil {
		return nil, err
	}
	// The name does not begin like those of the Job's pods, which count as holders of its lock.
	meta := metav1.ObjectMeta{Name: "debug-" + job.Name, Namespace: job.Namespace, Labels: maps.Clone(r.pod.Labels), Annotations: maps.Clone(r.pod.Annotations)}
	maps.DeleteFunc(meta.Labels, func(key, _ string) bool { return r.findsPodsBy(key) })
	w := &Waiting{Replay: r, Pod: &corev1.Pod{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"}, ObjectMeta: meta, Spec: *r.pod.Spec.DeepCopy()}}
	spec := &w.Pod.Spec
	spec.RestartPolicy, spec.ActiveDeadlineSeconds = corev1.RestartPolicyNever, new(int64(waitSeconds))
	spec.TerminationGracePeriodSeconds, spec.ReadinessGates = nil, nil
	if err := w.chooseContainers(); err != nil {
		return nil, err
	}
	if err := w.chooseVolumes(ctx); err != nil {
		return nil, err
	}
	w.startWaiting()
	w.checkNetwork(ctx)
	return w, nil
}

// findsPodsBy reports whether a Job, a launcher or CAPTF would take a pod with this label for one of its own.
func (r *Replay) findsPodsBy(label string) bool {
	selector := cmp.Or(r.job.Spec.Selector, &metav1.LabelSelector{}) // a manual one may have any label
	_, isSelected := selector.MatchLabels[label]
	isTested := slices.ContainsFunc(selector.MatchExpressions, func(e metav1.LabelSelectorRequirement) bool { return e.Key == label })
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(label, prefix) }
	return isSelected || isTested || slices.Contains([]string{"job-name", "controller-uid", naming.LabelCluster}, label) ||
		slices.ContainsFunc([]string{"batch.kubernetes.io/", "captf.io/", captfPrefix}, hasPrefix)
}

// chooseContainers leaves out those that nobody has asked for, because any of them may apply.
func (w *Waiting) chooseContainers() error {
	spec := &w.Pod.Spec
	all := slices.Concat(spec.InitContainers, spec.Containers)
	for _, name := range w.options.Keep {
		i := slices.IndexFunc(all, func(c corev1.Container) bool { return c.Name == name })
		if i < 0 {
			return cmdline.Usagef("--keep: it has no container %q", name)
		}
		mayOperate := func(c call) bool { return c.namesOp() || (isRunner(c.program) && len(c.EnvFrom) > 0) }
		if name == w.runner.Name || slices.ContainsFunc(callsOf("run", all[i:i+1]), mayOperate) {
			return cmdline.Usagef("--keep: the container %s would run an operation on the real state", name)
		}
	}
	keep := func(containers []corev1.Container) (kept []corev1.Container) {
		for _, c := range containers {
			switch {
			case c.Name == w.runner.Name:
			case slices.Contains(w.options.Keep, c.Name), w.copier != nil && c.Name == w.copier.Name:
				kept = append(kept, w.withoutDuties(c))
			default:
				w.Missing = append(w.Missing, fmt.Sprintf("the container %s: if the plan needs it and it changes nothing, give --keep %[1]s", c.Name))
				delete(w.Pod.Annotations, corev1.DeprecatedAppArmorBetaContainerAnnotationKeyPrefix+c.Name) // the API server would refuse it
			}
		}
		return kept
	}
	runner := w.withoutDuties(*w.runner.DeepCopy())
	runner.RestartPolicy, runner.RestartPolicyRules, runner.Stdin, runner.TTY = nil, nil, false, false
	spec.InitContainers = keep(spec.InitContainers)
	spec.Containers = append([]corev1.Container{runner}, keep(spec.Containers)...)
	return nil
}

// withoutDuties returns the container without probes and hooks, and without ports, which the next Job may need on the node.
// Its variables keep the values of the labels that the pod lacks.
func (w *Waiting) withoutDuties(c corev1.Container) corev1.Container {
	c.LivenessProbe, c.ReadinessProbe, c.StartupProbe, c.Lifecycle, c.Ports = nil, nil, nil, nil, nil
	for label, value := range w.pod.Labels {
		for i, v := range c.Env {
			if from := v.ValueFrom; from != nil && from.FieldRef != nil && from.FieldRef.FieldPath == labelField(label) && w.findsPodsBy(label) {
				c.Env[i] = corev1.EnvVar{Name: v.Name, Value: value}
			}
		}
	}
	return c
}

// startWaiting gives the runner's container the command that waits, with the flags for those that a person starts.
func (w *Waiting) startWaiting() {
	spec := &w.Pod.Spec
	own := w.addEmptyDir("captf-debug", runnerPath)
	runner, program := &spec.Containers[0], w.runner.program
	if image := w.options.RunnerImage; image != "" {
		program = runnerPath + "/captf-runner"
		spec.InitContainers = append(spec.InitContainers, corev1.Container{
			Name: own.Name, Image: image, Args: []string{"copy", program},
			Resources: runner.Resources, SecurityContext: runner.SecurityContext, VolumeMounts: []corev1.VolumeMount{own},
		})
	}
	if program != "" {
		runner.Command = []string{program}
	}
	runner.Args = append([]string{"wait"}, w.unexpandedInputs()...)
	runner.Env = append(runner.Env, corev1.EnvVar{Name: runflag.EnvPrivate, Value: runnerPath + privateFile})
	w.selectEnv() // for its warnings: the runner selects again, because a Secret may have any variable
}

// Folder returns the one that has the copies of the root and its modules, once the runner has started there.
func (w *Waiting) Folder() string { return w.workPath() }
