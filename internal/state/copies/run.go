package copies

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Run is a run that may have written a state.
type Run struct {
	Op        naming.Op
	Succeeded bool
}

// AfterRun backs up the state that a run has left, and prunes the old backups. take calls [Store.Take], and reports
// what has come of that.
//
// A state that has replaced another one gets no backup, because the next run would then miss the replacement. The
// error has the reason [state.Replaced] in that case.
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
