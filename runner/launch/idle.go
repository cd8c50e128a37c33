package launch

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// idle completes a scheduled pass if reads by name show that nothing is due. For a list the API
// server goes through the whole namespace, so lists would make n idle objects cost n². It reports
// false for anything else, errors too: a full pass finds them again.
func (p *pass) idle(ctx context.Context) bool {
	// A Job holds the run lease from before it is created until its outcome is on the state.
	_, err := p.Clients.Leases.Get(ctx, naming.RunLease(naming.Suffix(p.id)), metav1.GetOptions{})
	if !absent.Is(err) {
		return false
	}
	if p.set, err = p.chunks().GatherByName(ctx, p.id); err != nil {
		return false
	}
	p.readState()
	view := p.seen.State
	if !view.inhabited() {
		return false // unreadable, or perhaps erased
	}
	p.seen.Now = p.now()
	p.consultSchedule()
	d := resting(p.seen)
	if d == nil || p.seen.Desired.Op != naming.Apply || d.Reason != ReasonDone || p.gatherLock(ctx) != nil {
		return false
	}
	p.decide(p.next.refine(*d))
	p.report.State, p.report.Condition = view.Summary, p.seen.readable()
	p.metrics().StateRead(p.id, view.Summary, view.Err)
	return true
}
