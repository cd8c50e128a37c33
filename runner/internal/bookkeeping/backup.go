package bookkeeping

import (
	"context"
	"errors"
	"time"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// backupTime limits one backup, which may take 32 Secrets.
const backupTime = 2 * time.Minute

// Pull returns the state as the runtime reads it, with its key.
type Pull func(context.Context) (tfstate.File, error)

// BackUpBefore backs up the state that the run is going to write.
func (s Stack) BackUpBefore(ctx context.Context) {
	ctx, stopped := s.Steps.Stop.Context(ctx)
	defer stopped()
	ctx, cancel := context.WithTimeout(ctx, backupTime)
	defer cancel()
	found, err := s.Cluster.ReadState(ctx, s.Object)
	if err == nil {
		_, err = s.take(ctx, found)
	}
	s.warn(err)
}

// BackUpAfter backs up the state that the run has left, and prunes the old backups. targeted says that the run has left resources out.
func (s Stack) BackUpAfter(ctx context.Context, run copies.Run, targeted bool, pull Pull) {
	ctx, cancel := timeout.Share(ctx, s.Steps.Stop, backupTime, timeout.RequestShare)
	defer cancel()
	left, err := s.Cluster.ReadState(ctx, s.Object)
	if err != nil {
		s.warn(err)
		return
	}
	_, err = s.Cluster.Copies().AfterRun(ctx, left, run, func() error {
		set, err := s.take(ctx, left)
		hasDestroyedAll := run.Op == naming.Destroy && run.Succeeded && !targeted
		if err != nil || !hasDestroyedAll {
			return err
		}
		return s.markEmpty(ctx, left, set, pull)
	})
	s.warn(err)
}

// take has nothing to do for a state that does not exist, or is in its root's own backend.
func (s Stack) take(ctx context.Context, from copies.State) (copies.Set, error) {
	set, _, err := s.Cluster.Copies().Take(ctx, from)
	if errors.Is(err, state.NotFound) || errors.Is(err, state.Elsewhere) {
		return set, nil
	}
	return set, err
}

// markEmpty records on the backup of an encrypted state that it has no resources, which only the runtime can see.
// Without the mark, the stack would count as lost once its Secret is deleted.
func (s Stack) markEmpty(ctx context.Context, left copies.State, set copies.Set, pull Pull) error {
	if _, err := left.Source.Read(); !errors.Is(err, state.Encrypted) {
		return nil
	}
	plain, err := pull(ctx)
	isSameState := plain.Serial == set.Serial && plain.Lineage == set.Lineage
	if err != nil || !isSameState || !plain.Empty {
		return err
	}
	return s.Cluster.Copies().MarkEmpty(ctx, set)
}

func (s Stack) warn(err error) {
	if err != nil {
		s.Steps.Console.Warn("the state could not be backed up", "error", err)
	}
}
