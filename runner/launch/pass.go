package launch

import (
	"context"
	"fmt"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// pass is one pass over one object.
type pass struct {
	*Launcher
	// Clients are the launcher's, except that with a view the lists of Secrets come from that.
	Clients Clients
	view    *view // nil if all lists are live

	id    naming.Object
	ref   corev1.ObjectReference
	files func(context.Context) (map[string][]byte, error)
	// completer is the object, if it is one.
	completer Completer
	// schedule chooses what is desired, once the state is known. It is nil if the object does.
	schedule func(Observed) Next
	next     Next
	lacking  []lack // the variables that have no value
	// slot is the Job whose slot a pass that was called off hands on to its repetition.
	slot string

	seen Observed
	set  *chunks.Set // nil while a Job is active
	// lockLease is the lock Lease as a booking has read it, if it has.
	lockLease *coordinationv1.Lease
	// written has the config Secrets of the Job that is being created.
	written []*corev1.Secret
	// unanswered is true if that Job may exist although the pass has not seen it.
	unanswered bool
	report     Report
}

func (l *Launcher) newPass(id naming.Object, ref corev1.ObjectReference, t Template, files func(context.Context) (map[string][]byte, error)) *pass {
	return &pass{Launcher: l, Clients: l.Clients, id: id, ref: ref, files: files, seen: Observed{
		Object: id, Template: t.Defaulted(), WaitForForeignLock: l.WaitForForeignLock, Ownerless: ref.UID == "",
	}}
}

func (l *Launcher) passOver(o Object) *pass {
	p := l.newPass(o.Identity(), o.Reference(), o.Template(), o.Files)
	p.seen.Desired = o.Desired()
	p.completer, _ = o.(Completer)
	return p
}

func (p *pass) wrap(step string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("launch %s: %s: %w", p.id, step, err)
}

// deliberate comes to the decision of the pass. Requests are expensive, so it gathers in stages, and
// pure functions say after each whether more is needed.
func (p *pass) deliberate(ctx context.Context) (Decision, error) {
	if err := p.gatherRuns(ctx); err != nil {
		return Decision{}, err
	}
	p.report.Runs = p.seen.Runs
	if d := first(p.seen, bookkeeping, following); d != nil {
		return *d, nil // the rest is only stable while no Job is active
	}
	if err := p.assess(ctx); err != nil {
		return Decision{}, err
	}
	p.report.State, p.report.Condition = p.seen.State.Summary, p.seen.readable()
	if d := resting(p.seen); d != nil {
		return p.next.refine(*d), nil
	}
	if err := p.chooseInputs(ctx); err != nil {
		return Decision{}, err
	}
	return p.next.refine(Decide(p.seen)), nil
}

// assess finds out what is desired, and whether the state can be trusted.
func (p *pass) assess(ctx context.Context) error {
	if err := p.gatherLock(ctx); err != nil {
		return err
	}
	if err := p.gatherState(ctx); err != nil {
		return err
	}
	p.consultSchedule()
	// An idle pass spares the list of copies, unless the state is empty: one that was erased still
	// carries its inputs hash.
	if !p.seen.State.inhabited() || resting(p.seen) == nil {
		if err := p.gatherCopies(ctx); err != nil {
			return err
		}
	}
	p.metrics().StateRead(p.id, p.seen.State.Summary, p.seen.State.Err)
	if state.Damaged(p.seen.State.Err) || p.seen.Desired.ends() { // otherwise the journal is up to the runner
		return p.gatherJournal(ctx)
	}
	return nil
}

// consultSchedule lets the schedule, if any, choose what is desired.
func (p *pass) consultSchedule() {
	if p.schedule != nil {
		p.next = p.schedule(p.seen)
		p.seen.Desired = p.next.Desired
	}
}

// chooseInputs settles what a Job would work with: which root, and which copy if it has to restore.
func (p *pass) chooseInputs(ctx context.Context) error {
	if p.completer != nil {
		if err := p.complete(ctx); err != nil {
			return err
		}
	} else if p.seen.usesApplied() {
		if err := p.useApplied(ctx); err != nil {
			return err
		}
	}
	if !p.seen.destroysLostState() && p.seen.Desired.Op != naming.Restore {
		return nil
	}
	sets, err := p.backups().List(ctx, p.id)
	if err != nil {
		return err
	}
	if p.seen.Desired = p.seen.restoreFirst(sets, p.ref.UID); p.seen.Desired.Op == naming.Restore {
		p.seen.Copy, err = p.copied(ctx, sets)
	}
	return err
}
