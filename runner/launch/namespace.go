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

// blameNamespace finds out whether a controller's pass has failed with err, or has refused to act, because the
// namespace is being deleted. If so, it replaces the decision by a refusal that says that, and returns nil: no Job can
// start there, so any other advice would be useless. Otherwise it returns err.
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

// probeNamespace creates a Lease as a dry run, and returns the API server's error. A launcher has no right to read
// namespaces, but that error shows whether its namespace is being deleted.
func (p *pass) probeNamespace(ctx context.Context) error {
	probe := &coordinationv1.Lease{GenerateName: "captf-"}
	_, err := p.Clients.Leases.Create(ctx, probe, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

// mayLoseResources reports whether the pass would skip the destroy of a deleted object because it finds no state,
// although an apply has started. Deleting the namespace may have deleted that state, and the resources may still
// exist.
func (p *pass) mayLoseResources() bool {
	action := p.report.Decision.Action
	letsGo := p.schedule != nil && (action == Cleanup || action == Release)
	hasStarted := p.spec.Schedule.hasStartedApply() || p.seen.showsApply()
	return letsGo && hasStarted && errors.Is(p.seen.State.Err, state.NotFound) && !p.seen.destroyed()
}

// checkNamespace reports whether the namespace is known not to be in deletion, which means that a missing state was
// never written. If the namespace is being deleted, it returns an error that [pass.blameNamespace] recognises.
func (p *pass) checkNamespace(ctx context.Context) (stays bool, err error) {
	err = p.probeNamespace(ctx)
	// A refusal by a quota or a policy proves that the namespace stays: the API server checks the namespace first.
	isRefusedLater := refusedForGood(err) && !apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
	if err != nil && !isRefusedLater {
		return false, fmt.Errorf("find out whether the namespace is being deleted: %w", err)
	}
	return true, nil
}
