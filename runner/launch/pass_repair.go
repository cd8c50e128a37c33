package launch

import (
	"context"
)

// repair adds an owner reference to the object to each Secret of the state that lacks one. If the state is to outlive
// the object, it removes those references instead.
func (p *pass) repair(ctx context.Context) error {
	postponed, _, err := p.yieldToHolders(ctx)
	if postponed || err != nil {
		return err
	}
	e, err := p.Clients.chunks().Repair(ctx, p.set, p.seen.adoption(p.ref))
	if err != nil {
		return err
	}
	p.report.Again = true
	if e == nil || p.seen.Disowning { // e is nil if the Secret that had no owner is gone by now
		return nil
	}
	return p.events(Run{}).Send(ctx, p.set.Found[0].ResourceVersion, *e)
}
