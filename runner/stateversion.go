package runner

import (
	"context"

	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
)

// vouchesForState reports whether the result has to name the version of the state that the operation leaves. captf launch
// may record the outcome much later, and could not tell that state from one that somebody has written since. A drift
// check or a refresh vouches only if it starts from the applied state, so call this before the operation.
func (s *setup) vouchesForState(ctx context.Context) bool {
	if !s.canAttach() {
		return false
	}
	switch s.request.Op {
	case naming.Apply:
		return s.options.KeepHandover // only captf launch asks for that
	case naming.Drift, naming.Refresh:
		ctx, cancel := timeout.BeforeStep(ctx, s.steps.Stop)
		defer cancel()
		return s.location.Cluster.IsAsApplied(ctx)
	}
	return false
}

func (s *setup) reportStateVersion(ctx context.Context) {
	ctx, cancel := timeout.AfterStep(ctx, s.steps.Stop)
	defer cancel()
	s.steps.Report.StateVersion(s.location.Cluster.Version(ctx))
}
