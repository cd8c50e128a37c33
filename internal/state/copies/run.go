package copies

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Run describes, for [Store.AfterRun], the finished run that may have written the state.
type Run struct {
	Op        naming.Op
	Succeeded bool
}

// AfterRun backs up the state that a run has left, and prunes the old backups. It makes the backup through the callback
// take, which must call [Store.Take], and can report the outcome.
//
// If the state has replaced one with resources, AfterRun makes no backup, and returns an error with the reason
// [state.Replaced]. A backup would hide the replacement from the next run. A restore is exempt from this check, because
// it replaces the state on purpose.
func (s Store) AfterRun(ctx context.Context, left State, run Run, take func() error) (removed []string, err error) {
	sum, _ := left.Source.Read()
	if sum != nil && left.Mislabelled == nil && run.Op != naming.Restore {
		if err := s.CheckReplaced(ctx, left.Object, sum.Lineage); err != nil {
			return nil, err
		}
	}
	if err := take(); err != nil {
		return nil, err
	}
	if run.Op == naming.Restore && run.Succeeded {
		// The restored state is the wanted one, although the newest backup may be of the state that it has
		// overwritten. If the state cannot be read, the next run reports why.
		err := s.Endorse(ctx, left)
		if err != nil && !errors.As(err, new(state.Reason)) {
			return nil, err
		}
	}
	return s.Prune(ctx, left.Object, Keep)
}
