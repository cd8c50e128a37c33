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

// Waiting is a debug pod: it has the inputs of a Job, and only waits for a person to start the runner with kubectl
// exec. Its main process prints nothing, because anybody who may read pod logs would see the secrets in that output.
type Waiting struct {
	*Replay
	Pod      *corev1.Pod // the manifest; its first container is the runner's
	Warnings []string    // how the pod's network traffic may differ from the Job's
}

// InPod builds the manifest of a debug pod from a Job's template. It reads the Job's Secrets and ConfigMaps, but the
// manifest only refers to them, and the kubelet fills them in.
func InPod(ctx context.Context, api typedv1.CoreV1Interface, job *batchv1.Job, options Options) (*Waiting, error) {
	r := newReplay(api, job, options)
	r.inPod = true
	if err := r.readJob(ctx); err != nil {
		return nil, err
	}
	// The name must not begin like those of the Job's pods, or the debug pod could be taken for the holder of the
	// state's lock.
	meta := metav1.ObjectMeta{Name: "debug-" + job.Name, Namespace: job.Namespace, Labels: maps.Clone(r.pod.Labels), Annotations: maps.Clone(r.pod.Annotations)}
	maps.DeleteFunc(meta.Labels, func(key, _ string) bool { return r.findsPodsBy(key) })
	w := &Waiting{Replay: r, Pod: &corev1.Pod{APIVersion: "v1", Kind: "Pod", ObjectMeta: meta, Spec: *r.pod.Spec.DeepCopy()}}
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

// findsPodsBy reports whether the Job controller, a launcher or CAPTF's controller finds its pods by this label. The
// debug pod must not have any of these labels, or it would be taken for a pod of the Job.
func (r *Replay) findsPodsBy(label string) bool {
	// a Job with manualSelector may select by any label
	selector := cmp.Or(r.job.Spec.Selector, &metav1.LabelSelector{})
	_, isSelected := selector.MatchLabels[label]
	isTested := slices.ContainsFunc(selector.MatchExpressions, func(e metav1.LabelSelectorRequirement) bool { return e.Key == label })
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(label, prefix) }
	return isSelected || isTested || slices.Contains([]string{"job-name", "controller-uid", naming.LabelCluster}, label) ||
		slices.ContainsFunc([]string{"batch.kubernetes.io/", "captf.io/", captfPrefix}, hasPrefix)
}

// chooseContainers keeps the runner's container, the init container that copies the runner, and the containers of
// --keep. It drops all others, because any of them might apply changes.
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
				// The API server refuses an AppArmor annotation for a container that the pod does not have.
				delete(w.Pod.Annotations, corev1.DeprecatedAppArmorBetaContainerAnnotationKeyPrefix+c.Name)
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

// withoutDuties returns the container without probes and lifecycle hooks, and without ports, which the next Job may
// need on the node. A variable that reads a label which the debug pod lacks gets that label's value as a literal.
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

// startWaiting makes the runner's container run captf-runner wait. It passes the Job's flags, which wait saves for each
// captf-runner debug that a person starts with kubectl exec.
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
	// Call this only for the warnings that it adds. The runner filters the environment itself, because a Secret may add
	// any variable.
	w.selectEnv()
}

// Folder returns the working directory in the pod. It has the copies of the root module and its modules, once
// captf-runner debug has run there.
func (w *Waiting) Folder() string { return w.workPath() }
