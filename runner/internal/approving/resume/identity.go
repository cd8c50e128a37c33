package resume

import (
	"context"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/journal"
)

// noteMade notes the identity of an object whose create was cut off. A receipt or a cancelled create has only a few
// attributes, so it may have the identity as the object's ID or ARN.
func noteMade(p *approval.Progress, kind string, o provider.Attributes) {
	p.NoteMade(kind, provider.Identity(kind, o), o["id"], o["arn"])
}

// noteReceipts notes the objects that runs since a time have a receipt for, if a create of their type was cut off.
// The journal drops a receipt once the state has its object.
func noteReceipts(p *approval.Progress, j journal.Journal, began time.Time) {
	for _, run := range j.Runs {
		if run.Started.Before(began) {
			continue
		}
		cutOff := map[string]bool{}
		for _, e := range run.Entries {
			if run.InDoubt(e) {
				cutOff[address.Type(e.Address)] = true
			}
		}
		for kind := range cutOff {
			for _, r := range run.Receipts {
				if provider.Receipt(r).IsOf(kind, nil) {
					noteMade(p, kind, r.Identifiers)
				}
			}
		}
	}
}

// recordStopped notes the objects that the runtime has just saved for the creates that a stop has cancelled. The next
// refresh overwrites them with whatever has their name by then.
func (t *Tracker) recordStopped(ctx context.Context, stopped map[string]bool) error {
	if len(stopped) == 0 || !t.record.Last.Unfinished() {
		return nil
	}
	pulling, cancel := timeout.Share(ctx, t.Steps.Stop, pullTime, timeout.RequestShare)
	defer cancel()
	state, _, err := t.Steps.Runtime.PullState(pulling)
	if err != nil || len(state) == 0 {
		return err
	}
	saved, err := object.ReadState(state, func(at string) bool { return stopped[at] })
	if err != nil || len(saved) == 0 {
		return err
	}
	return t.changeUnfinished(ctx, func(a *approval.Apply) {
		for _, s := range saved {
			noteMade(&a.Progress, address.Type(s.Address), s.Attributes)
		}
	})
}
