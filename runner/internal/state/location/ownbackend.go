package location

import (
	"context"

	"github.com/captf/captf-runner/internal/runtime"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/outputs"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// initOwnBackend runs init for a state in the root module's own backend, and records that state's location in the
// stack's pointer Secret. It stops a run that would use another state than earlier runs did, since that run could
// create everything again. It also stops a run that would begin to use the state of another stack.
//
// A plan and a command that only reads record no location. Nor does a drift check or a refresh, if no location is
// recorded yet and the state has no resources. An apply or a destroy records it only once nothing can refuse its plan.
func (l *Location) initOwnBackend(ctx context.Context, op *operation.Operation) error {
	// Check before taking over the Lease. If the state is in Secrets after all, a stale Lease may be all that protects
	// it.
	if _, err := l.checkPointer(ctx, kubernetes.Tie{}); err != nil {
		return err
	}
	if err := l.proxy.Enter(ctx); err != nil {
		return err
	}
	if err := l.initAndConfirm(ctx, op); err != nil {
		return err
	}
	found, err := l.checkPointer(ctx, l.wanted())
	if err == nil && !found.IsTied() {
		err = l.checkUnshared(ctx)
	}
	l.lineage = found.Tie().Lineage
	if err != nil || op.Op == naming.Plan || op.OnlyReads() {
		return err
	}
	if op.Op == naming.Apply || op.Op == naming.Destroy {
		op.Found.StateMayBeForeign = !found.Tie().Applied
		op.BeforeChange = func(ctx context.Context) error { return l.tie(ctx, op.Op == naming.Apply) }
		return nil
	}
	createsNothing := op.Op == naming.Drift || op.Op == naming.Refresh
	if createsNothing && !found.IsTied() {
		state, err := op.Recovery.Pull(ctx)
		if err != nil {
			return err
		}
		if len(state.Instances) == 0 {
			l.steps.Console.Warn("the state has no resources: if this root has been applied before, check --workspace and --backend-config before you apply")
			return nil
		}
	}
	return l.tie(ctx, false)
}

// wanted returns the state that init has opened.
func (l *Location) wanted() kubernetes.Tie {
	return kubernetes.Tie{Location: l.fingerprint(), Server: l.Settings.Server(l.dir.Configured(), l.steps.Getenv)}
}

// tie records that the stack uses the state that init has opened. applies is true if an apply is about to begin.
func (l *Location) tie(ctx context.Context, applies bool) error {
	wanted := l.wanted()
	found, err := l.checkPointer(ctx, wanted)
	if err != nil {
		return err
	}
	wanted.Applied, wanted.Lineage = applies || found.Tie().Applied, found.Tie().Lineage
	if found.IsTied() {
		return l.point(ctx, found, wanted)
	}
	if err := l.point(ctx, found, wanted); err != nil {
		return err
	}
	// Two stacks may have got here at once. Each checks again after it has written its pointer, so at least one sees the other.
	shared := l.checkUnshared(ctx)
	if shared == nil {
		return nil
	}
	if err := l.untie(ctx); err != nil {
		l.steps.Console.Warn("the stack stays tied to that state, until captf state forget frees it", "error", err)
	}
	return shared
}

// untie lets later runs use any state.
func (l *Location) untie(ctx context.Context) error {
	found, err := l.checkPointer(ctx, l.wanted())
	if err != nil || !found.IsTied() {
		return err
	}
	return l.point(ctx, found, kubernetes.Tie{})
}

func (l *Location) checkUnshared(ctx context.Context) error {
	ctx, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
	defer cancel()
	return clusterFailure(l.Cluster.CheckUnshared(ctx, l.Settings.Kind, l.wanted()), l.steps.Stop)
}

// runOnOwnBackend runs the operation on a state in the root module's own backend, and copies its outputs. After a
// complete destroy it clears the location in the pointer Secret, so that the stack may use another state from then on.
func (l *Location) runOnOwnBackend(ctx context.Context, op *operation.Operation) error {
	state, err := outputs.OfOwnBackend(ctx, op, l.Cluster)
	hasDestroyedAll := err == nil && op.Op == naming.Destroy && len(l.steps.Args.Targets) == 0 && len(op.Recovery.Unknown()) == 0
	if !hasDestroyedAll {
		l.keepLineage(ctx, state, err == nil && op.Op == naming.Apply)
		return err
	}
	if err := l.untie(ctx); err != nil {
		l.steps.Console.Warn("the stack stays tied to its empty state, until another destroy frees it", "error", err)
	}
	return nil
}

// point writes the stack's pointer Secret.
func (l *Location) point(ctx context.Context, found kubernetes.FirstSecret, tie kubernetes.Tie) error {
	ctx, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
	defer cancel()
	return clusterFailure(l.Cluster.Point(ctx, found, l.Settings.Kind, tie), l.steps.Stop)
}

// checkPointer reads the stack's first Secret, and returns an error if it shows that the stack's state is somewhere
// other than wanted, which is zero before init.
func (l *Location) checkPointer(ctx context.Context, wanted kubernetes.Tie) (kubernetes.FirstSecret, error) {
	found, err := l.readFirstSecret(ctx, l.Cluster)
	if err != nil {
		return found, err
	}
	return found, l.Cluster.CheckOwn(found, l.Settings.Kind, wanted)
}

func (l *Location) readFirstSecret(ctx context.Context, cluster *kubernetes.Backend) (kubernetes.FirstSecret, error) {
	ctx, cancel := timeout.BeforeStep(ctx, l.steps.Stop)
	defer cancel()
	found, err := cluster.FirstSecret(ctx)
	return found, clusterFailure(err, l.steps.Stop)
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
