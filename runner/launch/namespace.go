package launch

import (
	"context"
	"errors"
	"fmt"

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
		answer = p.probeNamespace(ctx)
	}
	if !apierrors.HasStatusCause(answer, corev1.NamespaceTerminatingCause) {
		return err
	}
	p.decide(*refuse(ReasonNamespaceTerminating, "namespace %s is being deleted, with every state and backup in it, and no Job can start there, so the resources stay as they are: "+
		"remove the object's finalizer to let the namespace go, and then bring the namespace back from a backup of the cluster, or remove the resources by hand", p.id.Namespace))
	return nil
}

// probeNamespace returns the API server's answer to a create. A launcher may not read namespaces, but that answer
// tells whether one is being deleted.
func (p *pass) probeNamespace(ctx context.Context) error {
	probe := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{GenerateName: "captf-"}}
	_, err := p.Clients.Leases.Create(ctx, probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

// mayLoseResources reports whether the pass is about to let an object go only because its state is missing, although an
// apply has started.
func (p *pass) mayLoseResources() bool {
	action := p.report.Decision.Action
	letsGo := p.schedule != nil && (action == Cleanup || action == Release)
	hasStarted := p.spec.Schedule.hasStartedApply() || p.seen.showsApply()
	return letsGo && hasStarted && errors.Is(p.seen.State.Err, state.NotFound) && !p.seen.destroyed()
}

// checkNamespace reports whether the namespace is known to stay, so that a missing state was never written. If it is being
// deleted, the error is one for [pass.blameNamespace].
func (p *pass) checkNamespace(ctx context.Context) (stays bool, err error) {
	err = p.probeNamespace(ctx)
	// A quota or a policy is asked only about a namespace that stays.
	isRefusedLater := refusedForGood(err) && !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
	if err != nil && !isRefusedLater {
		return false, fmt.Errorf("find out whether the namespace is being deleted: %w", err)
	}
	return true, nil
}
