package runner

import (
	"context"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/internal/state/locking"
)

// plainJob has what --stack and --unlock-stale add to a run, whose Job no launcher has made.
type plainJob struct {
	process pod.Process
	cluster *kubernetes.Backend // nil unless the run has access to Secrets
	stack   *backend.Stack      // nil without --stack
	pod     *locking.Pod        // nil without --unlock-stale
	turn    *locking.Turn       // likewise; it is set by wire
	run     preflight.Run       // as its checks see it
	record  record
	id      string // see runID
}

// runID returns the ID of this run in the stack's history.
func (p *plainJob) runID() string {
	if p.id == "" {
		p.id = tfstate.NewUUID()
	}
	return p.id
}

// findPod reads the run's own pod, for --unlock-stale.
func findPod(ctx context.Context, s *setup, o Options) error {
	switch {
	case !o.UnlockStale:
		return nil
	case s.settings.Kind != "kubernetes" && s.own == nil:
		return pod.Unfit("the state is not in Secrets, and the run has no Lease to record its pod in, as --stack with --own-backend would give it")
	case o.DryRun:
		return nil
	case s.plain.cluster == nil:
		return pod.Unfit("%w", kubernetes.ErrNoAccess)
	}
	var own *pod.Pod
	err := s.askCluster(ctx, "reading this pod", func(ctx context.Context) (err error) {
		own, err = s.plain.process.Find(ctx, s.plain.cluster)
		return err
	})
	if err != nil {
		return err
	}
	s.plain.pod = &locking.Pod{Name: own.Metadata.Name, Alone: own.RunsAlone(s.plain.process.PID)}
	if o.StopTimeoutFromPod {
		s.steps.Stop.SetBudget(own.StopTimeout())
	}
	return nil
}

// awaitTurn returns once the run may work on the state. Whatever an earlier run may still write, such as the journal
// and the approvals, must be read only afterwards.
func (s *setup) awaitTurn(ctx context.Context) error {
	if s.plain.turn != nil {
		if err := s.plain.turn.Enter(ctx); err != nil {
			return err
		}
	}
	return s.checkStack(ctx)
}
