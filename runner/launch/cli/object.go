package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// object is an object given on the command line. It does not exist in the API server, so it owns
// nothing, and events are about its Jobs.
type object struct {
	id       naming.Object
	cluster  string // value of --cluster-name
	desired  launch.Desired
	template launch.Template
	files    map[string][]byte
}

func (o *object) Identity() naming.Object           { return o.id }
func (o *object) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }
func (o *object) Desired() launch.Desired           { return o.desired }
func (o *object) Template() launch.Template         { return o.template }
func (o *object) Files(context.Context) (map[string][]byte, error) {
	return o.files, nil
}

// object builds the object from flags and files.
func (e Env) object(ctx context.Context, client kubernetes.Interface, namespace string, o *options, arg string) (*object, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	id, err := e.identity(ctx, inventory.Namespace{Client: client, Name: namespace, Captf: e.Name()}, arg, o.cluster)
	if err != nil {
		return nil, err
	}
	found := &object{id: id, cluster: o.cluster}
	if found.template, err = o.template(); err != nil {
		return nil, err
	}
	if found.files, found.template.VarFiles, err = o.files(); err != nil {
		return nil, err
	}
	if o.dir != "" {
		if err := cmp.Or(e.addFolder(found, o.dir), checkInit(o.dir), e.checkLocalState(ctx, client, id, o)); err != nil {
			return nil, err
		}
	}
	found.desired = launch.Desired{
		Op: o.op, Once: true, Scope: o.scope(),
		// Each command is a run of its own.
		Tick:     time.Now().UTC().Format(time.RFC3339Nano),
		Approval: launch.Approval{GuardDeletes: o.guardDeletes, ExpectPlan: o.approve},
		Restore:  launch.Restore{Set: o.backup, Lineage: o.lineage},
	}
	return found, nil
}

// checkSecrets checks that the Secrets for the pod exist. Otherwise the pod would not start, and
// the Job would wait until its deadline.
func (o *options) checkSecrets(ctx context.Context, client kubernetes.Interface, namespace string) error {
	for flag, names := range map[string][]string{"--env-from-secret": o.envFrom, "--image-pull-secret": o.pullSecrets} {
		for _, name := range names {
			if _, err := client.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{}); err != nil {
				return fmt.Errorf("%s: %w", flag, err)
			}
		}
	}
	return nil
}
