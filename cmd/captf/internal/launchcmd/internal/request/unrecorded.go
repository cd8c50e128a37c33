package request

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// A destroy, a drift check and the like repeat the last apply. This file is for a stack that has no record of one, such
// as a stack that has moved in with a backend of its own.

// addUnrecorded adds the stack file's flags for the inputs that a record would otherwise give, as if they had come
// before the typed flags. It reports whether it has added any.
func (o *Options) addUnrecorded(listed *stackfile.Stack) (bool, error) {
	args, err := listed.Flags(stackfile.Command{Given: o.flags, Op: o.op, Unrecorded: true})
	if err != nil {
		return false, cmdline.Usage(err)
	}
	variables, backendConfig := o.variables, o.backendConfig
	o.variables, o.backendConfig = nil, nil
	for _, arg := range args {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		if err := o.flags.Set(name, value); err != nil {
			return false, cmdline.Usage(err)
		}
	}
	o.variables = append(o.variables, variables...)
	o.backendConfig = append(o.backendConfig, backendConfig...)
	return len(args) > 0, nil
}

// unrecordedInputs returns the inputs of the command line, with the image, the root module and the variables of the stack
// file. typed has those of the command line alone.
func (e Env) unrecordedInputs(ctx context.Context, client kubernetes.Interface, namespace string, o *Options, arg string, typed inputs) (inputs, error) {
	hasAdded, err := o.addUnrecorded(e.Listed)
	if !hasAdded {
		return typed, err
	}
	e.Say("no apply is recorded, so the root and the variables are those of %s; image %s", e.Listed.File().Path, cmp.Or(o.image, "none"))
	complete, err := e.object(ctx, client, namespace, o, arg)
	if err != nil {
		return typed, err
	}
	return complete.given, nil
}

// checkUnrecordedDestroy refuses to destroy, without a review, whatever the backend of the file's root module holds. That
// may be another stack's. The runner has a guard of its own, but the file's image may have an older runner.
func (r *Request) checkUnrecordedDestroy(in inputs) error {
	if d := r.Object.desired; d.Op != naming.Destroy || isReviewed(d) || !in.OwnBackend {
		return nil
	}
	return cmdline.Exit{Code: result.ExitPerson, Err: fmt.Errorf("no apply is recorded, and the backend may hold another stack's resources: %w: %w",
		ErrUnreviewed, r.howToApprove(naming.Destroy))}
}

// checkNoOwnBackend is for a destroy that has no root module. Without a state in Secrets, the launcher would report
// that nothing is left. So this refuses the destroy if a Job of the stack, even a plan, may have used the root module's
// own backend, which could still have resources.
func checkNoOwnBackend(ctx context.Context, client kubernetes.Interface, id naming.Object) error {
	_, err := client.CoreV1().Secrets(id.Namespace).Get(ctx, naming.StateSecret(naming.Suffix(id), 0), metav1.GetOptions{})
	if !absent.Is(err) {
		return err
	}
	jobs, err := successor.Stack{Client: client, ID: id}.Jobs(ctx)
	if err != nil {
		return err
	}
	var destroyed time.Time
	for _, job := range jobs {
		if run := store.RunOf(job); run.Op == naming.Destroy && run.Succeeded() && !run.Targeted && run.Started.After(destroyed) {
			destroyed = run.Started
		}
	}
	for _, job := range jobs {
		if hasOwnBackend(job) && store.RunOf(job).Started.After(destroyed) {
			return cmdline.Usagef("nothing was destroyed, because no apply is recorded, and job %s had a root that may keep its state in a backend of its own: "+
				"give the image, the root and the variables", job.Name)
		}
	}
	return nil
}

func hasOwnBackend(job *batchv1.Job) bool {
	return slices.ContainsFunc(job.Spec.Template.Spec.Containers, func(c corev1.Container) bool {
		return slices.Contains(c.Args, runflag.OwnBackend.String())
	})
}
