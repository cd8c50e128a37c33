package launch

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/trust"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// pass is one pass over one object.
type pass struct {
	*Launcher
	id    naming.Object
	ref   corev1.ObjectReference
	files func(context.Context) (map[string][]byte, error)
	// schedule chooses what is desired, once the state is known. It is nil if the object does.
	schedule func(Observed) Next
	next     Next

	seen Observed
	set  *chunks.Set // nil while a Job is active
	// written is the config Secret of the Job that is being created.
	written *corev1.Secret
	report  Report
}

func (l *Launcher) newPass(id naming.Object, ref corev1.ObjectReference, t Template, files func(context.Context) (map[string][]byte, error)) *pass {
	return &pass{Launcher: l, id: id, ref: ref, files: files, seen: Observed{
		Object: id, Template: t.Defaulted(), WaitForForeignLock: l.WaitForForeignLock, Ownerless: ref.UID == "",
	}}
}

func (l *Launcher) passOver(o Object) *pass {
	p := l.newPass(o.Identity(), o.Reference(), o.Template(), o.Files)
	p.seen.Desired = o.Desired()
	return p
}

func (p *pass) wrap(step string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("launch %s: %s: %w", p.id, step, err)
}

// gather reads what the decision needs. While a Job is active or not booked, that is only Jobs and
// pods.
func (p *pass) gather(ctx context.Context) (err error) {
	if err := p.id.Validate(); err != nil {
		return err
	}
	if own := p.Clients.Namespace; own != "" && own != p.id.Namespace {
		return fmt.Errorf("the clients are for namespace %s: create a launcher for the object's namespace", own)
	}
	if p.seen.Runs, err = p.Clients.runs(ctx, p.id, LabelOp); err != nil {
		return err
	}
	if err := p.Clients.addPods(ctx, p.id, p.seen.Runs); err != nil {
		return err
	}
	p.report.Runs = p.seen.Runs
	p.seen.Now = p.now()
	if bookkeeping(p.seen) != nil || following(p.seen) != nil {
		return nil
	}
	return p.gatherIdle(ctx)
}

// gatherIdle reads what is only stable while no Job is active.
func (p *pass) gatherIdle(ctx context.Context) (err error) {
	if err := p.gatherLock(ctx); err != nil {
		return err
	}
	if err := p.gatherState(ctx); err != nil {
		return err
	}
	if err := p.gatherJournal(ctx); err != nil {
		return err
	}
	p.report.State = p.seen.State.Summary
	p.report.Condition = p.condition()
	if resting(p.seen) != nil {
		return nil
	}
	if d := p.seen.Desired; d.UseApplied && d.Op != naming.Apply && d.Op != naming.Plan && !p.seen.unrecovered() {
		if err := p.gatherApplied(ctx); err != nil {
			return err
		}
	}
	if err := p.restoreBeforeDestroy(ctx); err != nil {
		return err
	}
	if p.seen.Desired.Op == naming.Restore {
		p.seen.Copy, err = p.copied(ctx)
	}
	return err
}

func (p *pass) gatherLock(ctx context.Context) error {
	owns := func(pod string) bool { return naming.OwnsPod(p.id, pod) }
	found, err := lock.Check(ctx, p.Clients.Leases, naming.LockLease(naming.Suffix(p.id)), owns, p.Clients.Phase)
	p.seen.Lock = &found
	return err
}

func (p *pass) gatherState(ctx context.Context) (err error) {
	if p.set, err = p.chunks().Gather(ctx, p.id); err != nil {
		p.metrics().StateRead(p.id, nil, err)
		return err
	}
	p.readState()
	p.seen.State.Version = p.set.Version()
	p.consultSchedule()
	// Listing the copies is expensive, so an idle pass leaves it out for a state with resources. One
	// that was erased still carries its inputs hash.
	if !p.seen.State.inhabited() || resting(p.seen) == nil {
		if err := p.gatherCopies(ctx); err != nil {
			return err
		}
	}
	p.metrics().StateRead(p.id, p.seen.State.Summary, p.seen.State.Err)
	return nil
}

// readState reads the Secrets that were gathered.
func (p *pass) readState() {
	s := trust.Read(p.set, p.seen.applied(), p.set.CheckLabels())
	p.seen.State = StateView{
		Summary: s.Summary, Err: s.Err, Unfilled: s.Unfilled,
		Orphaned: p.ref.UID != "" && !errors.Is(s.Err, state.Mislabelled) && p.orphaned(),
	}
}

// consultSchedule reads the history off the state, and lets the schedule, if any, choose.
func (p *pass) consultSchedule() {
	p.seen.History = historyOf(p.base())
	if p.schedule != nil {
		p.next = p.schedule(p.seen)
		p.seen.Desired = p.next.Desired
	}
}

// gatherCopies compares the state with its backups and rescue sets.
func (p *pass) gatherCopies(ctx context.Context) error {
	s, err := p.seen.State.read().Compare(ctx, p.backups(), p.id)
	p.seen.State.Err, p.seen.State.Unfilled = s.Err, s.Unfilled
	return err
}

// orphaned reports whether a chunk of the state lacks an owner reference to the object.
func (p *pass) orphaned() bool {
	for i := range p.set.Found {
		if _, ok := naming.StatePart(naming.Suffix(p.id), p.set.Found[i].Name); ok && !ownedBy(&p.set.Found[i], p.ref.UID) {
			return true
		}
	}
	return false
}

func ownedBy(secret *corev1.Secret, owner types.UID) bool {
	for _, ref := range secret.OwnerReferences {
		if ref.UID == owner {
			return true
		}
	}
	return false
}

// condition returns the StateReadable condition. An unreadable state comes first, then a foreign
// lock, then changed inputs.
func (p *pass) condition() state.Condition {
	err := p.seen.State.Err
	switch {
	case err != nil && !errors.Is(err, state.NotFound):
	case p.seen.Lock.Verdict == lock.Foreign:
		err = state.LockedBy(p.seen.Lock.Lock.Info.String())
	case err == nil && p.seen.Desired.InputsHash != "" && p.seen.Desired.Op == naming.Apply:
		err = p.seen.State.Summary.CheckInputs(p.seen.Desired.InputsHash)
	}
	return state.Readable(err)
}
