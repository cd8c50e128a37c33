package launch

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

// yieldToHolders postpones the pass if a live Job holds one of the object's leases, since that Job may
// still write the state. It also returns the dead holders.
func (p *pass) yieldToHolders(ctx context.Context) (postponed bool, dead []string, err error) {
	live, dead, err := p.holders(ctx)
	if len(live) > 0 {
		p.postpone(leased(lease.WaitingForJob, live))
	}
	return len(live) > 0, dead, err
}

// holders returns the Jobs that hold the object's leases: live ones, and dead ones whose leases no
// longer count.
func (p *pass) holders(ctx context.Context) (live, dead []string, err error) {
	for _, name := range naming.Leases(p.id) {
		l, err := p.Clients.Leases.Get(ctx, name, metav1.GetOptions{})
		if absent.Is(err) {
			continue
		}
		if err != nil {
			return nil, nil, fmt.Errorf("get lease %s: %w", name, err)
		}
		record := lease.FromLease(l)
		if record.Job == "" {
			continue
		}
		job, err := p.Clients.Holder(ctx, record.Job)
		if err != nil {
			return nil, nil, err
		}
		if lease.Judge(record, job, p.now()) == lease.Live {
			live = append(live, record.Job)
		} else {
			dead = append(dead, record.Job)
		}
	}
	return live, dead, nil
}
