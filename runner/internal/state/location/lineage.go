package location

import (
	"context"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/naming"
)

// A state in a root module's own backend is lost if it is empty, and lacks the lineage with which it last had resources.
// A destroy keeps the lineage, whoever runs it. A state with resources is not lost, since a migration may change its lineage.

func isLost(recorded string, state tfstate.File) bool {
	return recorded != "" && state.Objects() == 0 && state.Lineage != recorded
}

// nextLineage returns what to record of the state that a run has left. The argument hasApplied is true after a
// successful apply, for which somebody has approved any loss.
func nextLineage(recorded string, state tfstate.File, hasApplied bool) string {
	switch {
	case state.Objects() > 0:
		return state.Lineage
	case isLost(recorded, state) && !hasApplied:
		return recorded
	}
	return ""
}

// findLoss tells the guards of an apply, a destroy or a plan if the state is lost.
func (l *Location) findLoss(ctx context.Context, op *operation.Operation) error {
	if l.lineage == "" || op.Op != naming.Apply && op.Op != naming.Destroy && op.Op != naming.Plan {
		return nil
	}
	defer l.dir.TrustProviders()() // a pull starts no provider
	state, err := op.Recovery.Pull(ctx)
	op.Found.IsStateLost = err == nil && isLost(l.lineage, state)
	return err
}

// keepLineage updates the pointer after a run has left this state, which is nil if it was not read.
func (l *Location) keepLineage(ctx context.Context, left []byte, hasApplied bool) {
	state, isRead := tfstate.Parse(left)
	lineage := nextLineage(l.lineage, state, hasApplied)
	if !isRead || lineage == l.lineage {
		return
	}
	found, err := l.checkPointer(ctx, l.wanted())
	if tie := found.Tie(); err == nil && found.IsTied() {
		tie.Lineage = lineage
		err = l.point(ctx, found, tie)
	}
	if err != nil {
		l.steps.Console.Warn("the run could not record the state's lineage, so the next may misjudge whether the backend has lost the state", "error", err)
	}
}
