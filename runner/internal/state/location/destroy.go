package location

import (
	"context"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/operation"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

// WarnOfEmptyDestroy warns if a destroy has found none of its real objects. It stays silent if an earlier destroy may
// have deleted them: if the run was given a stale lock, or the history has an unfinished destroy. A history or a list
// of backups that cannot be read counts as empty.
func (l *Location) WarnOfEmptyDestroy(ctx context.Context, op *operation.Operation) {
	if !op.FoundNone || op.Locks.HasStale() {
		return
	}
	backup := op.StateBefore
	if l.Cluster != nil {
		ctx, cancel := timeout.AfterStep(ctx, l.steps.Stop)
		defer cancel()
		past, _ := l.Cluster.Histories().Read(ctx, l.Suffix())
		if history.UnfinishedDestroy(past.Runs) != nil {
			return
		}
		// The emptied state has not been backed up yet, so the newest backup is from before the destroy.
		copies, _ := l.Cluster.Copies().ListBySuffix(ctx, l.Suffix())
		if len(copies) > 0 && l.InSecrets() {
			backup = copies[0].Name
		}
	}
	warning := "the destroy has found none of its objects, and the state has forgotten them: if they should exist, check the login"
	if backup != "" {
		warning += ", and restore the backup " + backup
	}
	l.steps.Console.Warn(warning)
}
