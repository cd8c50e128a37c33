package place

import (
	"context"

	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/outputs"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// initOwnBackend ties a root's own backend to the Secrets of its object. It stops a run that would start from another
// state than earlier runs.
func (p *Place) initOwnBackend(ctx context.Context, op *operation.Operation) error {
	// This comes before the Lease is taken over: that of a state in Secrets may be what protects it.
	if _, err := p.checkPointer(ctx, ""); err != nil {
		return err
	}
	if err := p.proxy.Enter(ctx); err != nil {
		return err
	}
	if err := p.initAndConfirm(ctx, op); err != nil {
		return err
	}
	location := p.location()
	found, err := p.checkPointer(ctx, location)
	if err != nil || op.Op == naming.Plan || op.OnlyReads() {
		return err
	}
	createsNothing := op.Op == naming.Drift || op.Op == naming.Refresh
	if createsNothing && !found.IsTied() {
		state, err := op.Recovery.Pull(ctx)
		if err != nil {
			return err
		}
		if len(state.Instances) == 0 {
			p.steps.Console.Warn("the state has no resources: if this root has been applied before, check --workspace and --backend-config before you apply")
			return nil
		}
	}
	return p.point(ctx, found, location)
}

// runOnOwnBackend frees the object from its state once a destroy has left nothing of that.
func (p *Place) runOnOwnBackend(ctx context.Context, op *operation.Operation) error {
	if err := outputs.OfOwnBackend(ctx, op, p.Cluster); err != nil {
		return err
	}
	hasDestroyedAll := op.Op == naming.Destroy && len(p.steps.Args.Targets) == 0 && len(op.Recovery.Unknown()) == 0
	if !hasDestroyedAll {
		return nil
	}
	found, err := p.checkPointer(ctx, p.location())
	if err == nil && found.IsTied() {
		err = p.point(ctx, found, "")
	}
	if err != nil {
		p.steps.Console.Warn("the stack stays tied to its empty state, until another destroy frees it", "error", err)
	}
	return nil
}

// point ties the object to the state at a location, or to none if that is empty.
func (p *Place) point(ctx context.Context, found kubernetes.Place, location string) error {
	ctx, cancel := timeout.BeforeStep(ctx, p.steps.Stop)
	defer cancel()
	return clusterFailure(p.Cluster.Point(ctx, found, p.Settings.Kind, location), p.steps.Stop)
}

// checkPointer returns an error if the object has its state elsewhere. The location is empty before init.
func (p *Place) checkPointer(ctx context.Context, location string) (kubernetes.Place, error) {
	found, err := p.readFirstSecret(ctx, p.Cluster)
	if err != nil {
		return found, err
	}
	return found, p.Cluster.CheckOwn(found, p.Settings.Kind, location)
}

func (p *Place) readFirstSecret(ctx context.Context, cluster *kubernetes.Backend) (kubernetes.Place, error) {
	ctx, cancel := timeout.BeforeStep(ctx, p.steps.Stop)
	defer cancel()
	found, err := cluster.Place(ctx)
	return found, clusterFailure(err, p.steps.Stop)
}

func clusterFailure(err error, stop *runtime.Stop) error {
	switch {
	case err == nil:
		return nil
	case stop.Cause() != nil:
		return failure.Interrupted(stop, step.Init, "the step was interrupted")
	case failure.ReasonOf(err) != "":
		return err
	}
	return failure.New(result.ReasonBackend, step.Init, err)
}
