package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// object is an object given on the command line. It does not exist in the API server, so it owns
// nothing, and events are about its Jobs.
type object struct {
	id      naming.Object
	cluster string // value of --cluster-name
	desired launch.Desired
	given   inputs
	note    func(string)   // tells what Complete has done
	before  *state.Summary // the state that the Job starts from; nil if it is not known
}

func (o *object) Identity() naming.Object           { return o.id }
func (o *object) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }
func (o *object) Desired() launch.Desired           { return o.desired }
func (o *object) Template() launch.Template         { return o.given.Template }

// Files is never needed, since there is Complete.
func (o *object) Files(context.Context) (map[string][]byte, error) { return nil, errors.ErrUnsupported }

// Complete adds the defaults to what the command line gives.
func (o *object) Complete(last *launch.Record, now *state.Summary) (launch.Template, map[string][]byte, error) {
	if !o.given.usesRecord {
		last = nil
	}
	in, notes, err := o.given.withDefaults(last, o.desired)
	if err = cmp.Or(err, checkDestination(o.desired, in)); err != nil {
		return in.Template, nil, err
	}
	if o.before = now; last == nil {
		in = in.keepingOutputs(now)
	}
	for _, note := range notes {
		o.note(note)
	}
	return in.job()
}

// object builds the object from flags and files.
func (e Env) object(ctx context.Context, client kubernetes.Interface, namespace string, o *options, arg string) (*object, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	id, err := e.identity(ctx, inventory.Namespace{Client: client, Name: namespace, Captf: e.Name()}, arg, o.cluster, o.op == naming.Apply || o.op == naming.Plan)
	if err != nil {
		return nil, err
	}
	found := &object{id: id, cluster: o.cluster, note: func(text string) { e.say("%s", text) }}
	if found.given, err = e.inputs(o); err != nil {
		return nil, err
	}
	if own := found.given.backend; o.dir != "" {
		if err := cmp.Or(checkInit(o.dir, own), e.checkLocalState(ctx, client, id, o, own)); err != nil {
			return nil, err
		}
	}
	await, err := o.await(e.Terminal)
	if o.changes() && !e.Terminal && !o.autoApprove && o.approve == "" && !o.dryRun {
		e.say("standard input is no terminal, so this %s does not ask", o.op)
	}
	found.given.Deadline += await
	found.desired = launch.Desired{
		Op: o.op, Once: true, Scope: o.scope(), AttachPlanJSON: o.planJSON != "",
		// Each command is a run of its own.
		Tick:     time.Now().UTC().Format(time.RFC3339Nano),
		Approval: launch.Approval{GuardDeletes: o.guardDeletes, ExpectPlan: o.approve, Await: await},
		Restore:  launch.Restore{Set: o.backup, Lineage: o.lineage},
	}
	return found, err
}

// checkSecrets checks that the Secrets and the claim for the pod exist. Otherwise the pod would not start, and
// the Job would wait until its deadline.
func (o *options) checkSecrets(ctx context.Context, client kubernetes.Interface, namespace string) error {
	for flag, names := range map[string][]string{"--env-from-secret": o.envFrom, "--image-pull-secret": o.pullSecrets} {
		for _, name := range names {
			if _, err := client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{}); err != nil {
				return fmt.Errorf("%s: %w", flag, err)
			}
		}
	}
	return o.checkClaim(ctx, client, namespace)
}

// checkAccount returns an error if the Job's ServiceAccount is known to be missing. The Job would get no
// pod until its deadline.
func checkAccount(ctx context.Context, client kubernetes.Interface, namespace, name string) error {
	if _, err := client.CoreV1().ServiceAccounts(namespace).Get(ctx, name, metav1.GetOptions{}); !absent.Is(err) {
		return nil // a launcher need not have the right to look
	}
	if err := (inventory.Namespace{Client: client, Name: namespace}).Exists(ctx); err != nil {
		return err
	}
	return fmt.Errorf("namespace %s has no ServiceAccount %s, which the Job runs as: `kubectl apply -n %[1]s -f deploy/rbac.yaml` creates %[3]s with its rights, "+
		"and --service-account names another", namespace, name, launch.DefaultServiceAccount)
}
