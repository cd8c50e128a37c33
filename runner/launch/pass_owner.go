package launch

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/state"
)

// annotationKeptBy is on a state that has outlived its object, and has the UID of that object.
const annotationKeptBy = "captf.io/kept-by"

// checkConflicts replaces a decision of [Launcher.Reconcile] if a launched stack with the same name is in the way, or
// if other objects still read the outputs that a destroy would remove. It reports whether the decision stands.
func (p *pass) checkConflicts(ctx context.Context) (stands bool, err error) {
	action := p.report.Decision.Action
	acts := action == Start || action == Repair || action == Cleanup || action == Release
	// If takeOver is removed from an object that has taken over a stack, the object finds no state under its own name.
	// That looks like a lost state, and the check gives the better advice.
	seemsLost := action == Refuse && p.report.Decision.Reason == string(state.Lost) && !p.spec.TakeOver
	if p.schedule == nil || (!acts && !seemsLost) {
		return true, nil
	}
	d, err := p.namesake(ctx)
	if d == nil && err == nil {
		d, err = p.awaitReaders(ctx)
	}
	if d != nil {
		p.decide(*d)
	}
	return d == nil && err == nil, err
}

// ownerIsCurrent reports whether the spec was made from the object as it is now. If not, it changes the decision to a
// short wait. The actions that start or stop a Job, record its outcome, or change the state call it first, so that none
// acts on an outdated object from a cache.
func (p *pass) ownerIsCurrent(ctx context.Context) (bool, error) {
	current, err := p.spec.isCurrent(ctx)
	if err != nil {
		return false, fmt.Errorf("read the object again: %w", err)
	}
	if !current || p.outlived() {
		p.decide(Decision{Action: Wait, Reason: reasonOwnerChanged, Message: "the object has changed since it was read", After: changedAfter})
		return false, nil
	}
	return true, nil
}

func (s Spec) isCurrent(ctx context.Context) (bool, error) {
	if s.Reread == nil {
		return true, nil
	}
	live, err := s.Reread(ctx)
	if absent.Is(err) {
		return false, nil
	}
	return err == nil && live.GetUID() == s.Owner.UID && live.GetResourceVersion() == s.Owner.ResourceVersion, err
}

// outlived reports whether the state is marked as left behind by this very object, although the spec does not show the
// object's deletion. The spec then comes from a stale cache. The check protects a kept state even if the controller has
// no [Spec.Reread].
func (p *pass) outlived() bool {
	return p.schedule != nil && !p.spec.Schedule.Deleting && p.seen.State.keptBy == p.ref.UID
}
