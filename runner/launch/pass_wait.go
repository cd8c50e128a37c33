package launch

import (
	"context"

	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/lock"
)

// wait counts the wait in the metrics. If someone other than the object's Jobs holds the state lock, it also sends an
// event that names the holder.
func (p *pass) wait(ctx context.Context) {
	p.metrics().Waited(p.id, p.report.Decision.Reason)
	if err := p.reportForeignLock(ctx, Run{}); err != nil {
		p.log().Warn("the event could not be sent", "object", p.id.String(), "error", err)
	}
}

// reportForeignLock sends an event about a lock that is held by someone other than the object's Jobs.
func (p *pass) reportForeignLock(ctx context.Context, r Run) error {
	if p.seen.Lock == nil || p.seen.Lock.Verdict != lock.Foreign {
		return nil
	}
	held := p.seen.Lock.Lock
	return p.events(r).Send(ctx, held.Holder, event.New(event.StateLocked, "%s: it is not one of the object's Jobs, so its lock stays", held.Info))
}

// postpone replaces the pass's decision by d, a decision to wait, and counts the wait in the metrics.
func (p *pass) postpone(d Decision) {
	p.decide(d)
	p.metrics().Waited(p.id, d.Reason)
}

// yieldToHolders postpones the pass if a live Job holds one of the object's leases, since that Job may still write the
// state. It also returns the dead holders.
//
// Call it before each action that changes the state's Secrets without a Job. No write of such an action would reveal
// that a watch was behind, so yieldToHolders also requires live lists, and a spec from the current object.
func (p *pass) yieldToHolders(ctx context.Context) (postponed bool, dead []string, err error) {
	if err := p.read.RequireLive(); err != nil {
		return false, nil, err
	}
	current, err := p.ownerIsCurrent(ctx)
	if !current {
		return true, nil, err
	}
	live, dead, err := p.Clients.holders(ctx, p.id, p.now())
	if len(live) > 0 {
		p.postpone(waitForLease(lease.WaitingForJob, live))
	}
	return len(live) > 0, dead, err
}
