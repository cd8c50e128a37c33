package resume

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/result"
)

// EndStarted uses up each approval that a Job was started with, before this run changes resources. The pod of such a
// Job may have died before it used its hash, which would fit again once the change has been made and reverted.
func (t *Tracker) EndStarted(ctx context.Context) error {
	if t.Started == nil {
		return nil
	}
	err := t.useStarted(ctx)
	if failure.ReasonOf(err) == result.ReasonRBAC && !t.Once { // as in Open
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
