package launch

import (
	"context"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/state"
)

// blameNamespace replaces a controller's refusal, or its failure to start a Job, if the namespace is being deleted.
// No Job can start there, so any other advice is in vain. It returns what is left of err.
func (p *pass) blameNamespace(ctx context.Context, err error) error {
	d := p.report.Decision
	mayBeCause := d.Action == Refuse && (p.spec.Schedule.Deleting || d.Reason == string(state.Lost))
	answer := err
	if err == nil && mayBeCause {
		// A launcher may not read namespaces, but the answer to a create tells. Any other error proves nothing.
		probe := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{GenerateName: "captf-"}}
		_, answer = p.Clients.Leases.Create(ctx, probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	}
	if !apierrors.HasStatusCause(answer, corev1.NamespaceTerminatingCause) {
		return err
	}
	p.decide(*refuse(reasonNamespaceDeleted, "namespace %s is being deleted, with every state and backup in it, and no Job can start there, so the resources stay as they are: "+
		"remove the object's finalizer to let the namespace go, and then bring the namespace back from a backup of the cluster, or remove the resources by hand", p.id.Namespace))
	return nil
}
