package request

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Attach has the flags of the command attach.
type Attach struct {
	flags  *pflag.FlagSet
	output string
}

// AddFlags binds the flags.
func (a *Attach) AddFlags(f *pflag.FlagSet) {
	a.flags = f
	f.StringVarP(&a.output, "output", "o", "", "json prints the outcome as JSON (default: text)")
}

// Request returns the request to follow the Job of this name, or the newest Job of the stack of this name.
func (a *Attach) Request(ctx context.Context, e Env, name string) (*Request, error) {
	if err := cmp.Or(cmdline.CheckNotEmpty(a.flags), cmdline.CheckFormat(a.output, "", outputJSON)); err != nil {
		return nil, err
	}
	stack, job, err := e.jobOrStack(ctx, name)
	if err != nil {
		return nil, err
	}
	if job == nil {
		jobs, err := stack.Jobs(ctx)
		if err != nil {
			return nil, err
		}
		if len(jobs) == 0 {
			return nil, fmt.Errorf("%s is neither a job nor a stack that has one: %s status -n %s lists the stacks", name, e.Name(), stack.ID.Namespace)
		}
		job = newest(jobs)
		e.Say("the newest job of %s is %s", name, job.Name)
	}
	id, err := ownerOf(job)
	if err != nil {
		return nil, err
	}
	r := &Request{Client: stack.Client, JSON: a.output == outputJSON, command: relaunch.Decode(job.Annotations[jobmark.Command], FlagsOf)}
	r.line = e.liner(inventory.Name(id), id.Namespace)
	r.Follow(id, job)
	return r, nil
}

// AttachTo returns the request to follow the Job of this name, as for the command attach without flags.
func AttachTo(ctx context.Context, e Env, job string) (*Request, error) {
	return (&Attach{flags: &pflag.FlagSet{}}).Request(ctx, e, "job/"+job)
}

// newest returns the newest of a stack's Jobs. It prefers a Job whose outcome is not recorded yet, because creation
// times are only exact to a second.
func newest(jobs []*batchv1.Job) *batchv1.Job {
	for _, job := range jobs {
		if job.Annotations[launch.AnnotationBooked] == "" {
			return job
		}
	}
	return slices.MaxFunc(jobs, func(a, b *batchv1.Job) int { return store.RunOf(a).Started.Compare(store.RunOf(b).Started) })
}

// Follow makes r the request to follow an existing Job of a stack.
func (r *Request) Follow(id naming.Object, job *batchv1.Job) {
	r.Job, r.Provisional = job.Name, job.Annotations[jobmark.Provisional]
	r.command = r.Command()
	r.Object = &Object{id: id} // without an image and a root, this object can start no Job
	parsed, _ := naming.ParseJob(id, job.Name)
	if parsed.Op == naming.Destroy && len(job.OwnerReferences) == 0 {
		r.Object.desired = launch.Desired{Op: naming.Destroy, Once: true, Tick: job.Annotations[launch.AnnotationTick], Scope: launch.ScopeOf(job)}
	}
}

// jobOrStack returns the Job that arg names, and its stack. If arg names a stack, which need not exist, the Job is nil.
func (e Env) jobOrStack(ctx context.Context, arg string) (successor.Stack, *batchv1.Job, error) {
	client, namespace, err := e.Connect()
	if err != nil {
		return successor.Stack{}, nil, err
	}
	stack := successor.Stack{Client: client}
	name := strings.TrimPrefix(strings.TrimPrefix(arg, "job.batch/"), "job/") // the prefixes that kubectl prints
	mustBeJob := name != arg
	mayBeJob := mustBeJob || strings.HasPrefix(name, "captf-") // somebody's own Job may have the name of a stack
	if mayBeJob && !strings.Contains(name, "/") {
		job, err := client.BatchV1().Jobs(namespace).Get(ctx, name, metav1.GetOptions{})
		if err == nil {
			stack.ID, err = ownerOf(job)
			return stack, job, err
		}
		if mustBeJob || !absent.Is(err) {
			return stack, nil, fmt.Errorf("get job %s: %w", name, err)
		}
	}
	stack.ID, err = e.identity(ctx, inventory.Namespace{Client: client, Name: namespace, Captf: e.Name()}, arg, "", false, false)
	return stack, nil, err
}

// ownerOf returns the stack that a Job belongs to, according to the Job's labels. A stack name that is too long for a
// label is read from an annotation.
func ownerOf(job *batchv1.Job) (naming.Object, error) {
	id := naming.Object{
		Kind: naming.Kind(job.Labels[naming.LabelOwnerKind]), Namespace: job.Namespace,
		Name: cmp.Or(job.Annotations[launch.AnnotationOwnerName], job.Labels[naming.LabelOwnerName]), Cluster: job.Labels[naming.LabelCluster],
	}
	_, ok := naming.ParseJob(id, job.Name)
	if !ok {
		return id, fmt.Errorf("job %s: its labels do not name the object that it belongs to", job.Name)
	}
	return id, nil
}
