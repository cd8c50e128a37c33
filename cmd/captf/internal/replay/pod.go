package replay

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// findPod sets r.pod. For docker it prefers the Job's newest pod to its template, because the pod has what admission
// webhooks have added. For a debug pod it takes the template, because the webhooks will change the new pod again. A pod
// that the user has named is taken as it is.
func (r *Replay) findPod(ctx context.Context) error {
	if r.options.Pod != nil {
		r.pod = *r.options.Pod
		return nil
	}
	pods, err := r.api.Pods(r.job.Namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.ControllerUidLabel + "=" + string(r.job.UID)})
	if err != nil {
		return err
	}
	if len(pods.Items) > 0 {
		r.pod = slices.MaxFunc(pods.Items, func(a, b corev1.Pod) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	} else if !r.inPod {
		r.Missing = append(r.Missing, "whatever webhooks add to a pod, because the Job has none")
	}
	if len(pods.Items) == 0 || r.inPod {
		r.pod.ObjectMeta, r.pod.Spec = r.job.Spec.Template.ObjectMeta, *r.job.Spec.Template.Spec.DeepCopy()
	}
	return nil
}

// call is a container that starts a command of the runner.
type call struct {
	corev1.Container
	program string   // empty for the image's entry point
	args    []string // the arguments after the runner's subcommand, such as run
}

// callsOf returns the containers that may start the runner with this subcommand. It does not recognise a container that
// starts the runner through a script.
func callsOf(command string, containers []corev1.Container) (calls []call) {
	for _, c := range containers {
		argv := slices.Concat(c.Command, c.Args)
		switch i := slices.Index(argv, command); {
		case i == 0 && len(c.Command) == 0:
			calls = append(calls, call{c, "", argv[1:]})
		case i > 0 && isRunner(argv[i-1]):
			calls = append(calls, call{c, argv[i-1], argv[i+1:]})
		// Tekton's entrypoint puts -- between the program and its arguments
		case i > 1 && argv[i-1] == "--" && isRunner(argv[i-2]):
			calls = append(calls, call{c, argv[i-2], argv[i+1:]})
		}
	}
	return calls
}

// namesOp reports whether the container sets --op, by an argument or a variable. That tells the runner from a sidecar
// that also has a subcommand called run.
func (c call) namesOp() bool {
	return lastValue(joinValues(c.args), runflag.Op) != "" || slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name == runflag.Op.Env() })
}

func isRunner(program string) bool {
	return path.Base(program) == "captf-runner" || path.Base(program) == "runner"
}

// findRunner finds the runner's container, and the init container that copies the runner into it.
func (r *Replay) findRunner() error {
	spec := r.pod.Spec
	containers := slices.Concat(spec.Containers, spec.InitContainers)
	calls := callsOf("run", containers)
	switch i := slices.IndexFunc(calls, call.namesOp); {
	case i >= 0:
		r.runner = calls[i]
	case len(calls) == 1 && len(calls[0].EnvFrom) > 0: // the operation may be set through envFrom
		r.runner = calls[0]
	case len(r.options.Flags) > 0:
		named := slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == "runner" })
		r.runner = call{Container: spec.Containers[max(named, 0)], program: "/captf-runner"}
	case callsOf("wrap", containers) != nil:
		return cmdline.Usagef("a Job under captf-runner wrap cannot be repeated, because its script would reach the live state: captf status shows what it has left")
	default:
		return cmdline.Usagef("no container starts captf-runner with the argument run: if a script does, add the flags that it gives after --, as in -- --root=/src --stack=demo")
	}
	for _, c := range callsOf("copy", spec.InitContainers) {
		if len(c.args) == 1 && (isRunner(c.args[0]) || path.Clean(c.args[0]) == path.Dir(r.runner.program)) {
			r.copier = &c
		}
	}
	return nil
}

// gatherOutcome notes the error of the Job's run, and pins a root from git to the commit that the run had.
func (r *Replay) gatherOutcome(ctx context.Context) error {
	stack := history.OwnerOf(r.job.ObjectMeta)
	if r.value(runflag.Stack) != "" {
		stack = r.stack()
	}
	past, err := store.Store{Secrets: r.api.Secrets(r.job.Namespace)}.Read(ctx, naming.Suffix(stack))
	if err != nil {
		return err
	}
	var last history.Run
	for _, run := range past.Runs {
		if run.Name() == r.job.Name && !run.Started.Before(r.job.CreationTimestamp.Time) { // an earlier Job may have had its name
			last = run
		}
	}
	if !last.Succeeded() {
		r.Failure = last.Message
	}
	for _, status := range slices.Concat(r.pod.Status.ContainerStatuses, r.pod.Status.InitContainerStatuses) {
		ended := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated)
		if status.Name != r.runner.Name || ended == nil {
			continue
		}
		if res, err := result.Decode([]byte(ended.Message)); err == nil {
			last.Commit = cmp.Or(res.Commit, last.Commit)
			r.Failure = cmp.Or(strings.TrimSpace(cmp.Or(res.Error, &result.Error{}).Tail), r.Failure)
		}
	}
	switch root := r.value(runflag.Source); {
	case !gitsource.Is(root) || gitsource.Pinned(root):
	// Do not pin a source that comes from a Secret in a debug pod, because the manifest would show it.
	case last.Commit == "", r.inPod && r.hasSecretRoot:
		r.Missing = append(r.Missing, "the commit that the Job had, so it fetches today's")
	default:
		r.pinRoot(gitsource.Pin(root, last.Commit))
	}
	return nil
}
