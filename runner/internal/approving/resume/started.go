package resume

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// EndStarted marks as used every approval with which a Job of this stack was started. Call it before this run changes
// resources. A Job's pod may have died before it marked its own hash as used. If that hash stayed unused, and the
// change were made and then reverted, the hash would approve the same plan again.
func (t *Tracker) EndStarted(ctx context.Context) error {
	if t.Started == nil {
		return nil
	}
	err := t.useStarted(ctx)
	if failure.ReasonOf(err) == result.ReasonRBAC && !t.Once { // Open also goes on without the rights
		return nil
	}
	return t.failure(err)
}

func (t *Tracker) useStarted(ctx context.Context) error {
	reading, cancel := timeout.BeforeStep(ctx, t.Steps.Stop)
	defer cancel()
	hashes, err := t.Started(reading)
	hashes = slices.DeleteFunc(hashes, t.record.IsUsed)
	if err != nil || len(hashes) == 0 {
		return err
	}
	return t.update(ctx, func(r *approval.Ledger) error {
		r.Use(hashes...)
		return nil
	})
}
