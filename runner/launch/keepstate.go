package launch

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/event"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// keepState adopts, annotates and backs up what a run has written. A run that never held the lock
// has written nothing.
func (p *pass) keepState(ctx context.Context, r *Run) error {
	if r.Op == naming.Plan {
		return nil
	}
	var err error
	if p.set, err = p.chunks().Gather(ctx, p.id); err != nil {
		return err
	}
	if err := p.adopt(ctx, r); err != nil {
		return err
	}
	if err := p.annotateState(ctx, r.stateAnnotations()); err != nil || r.Outcome.Untouched {
		return err
	}
	if sum, _ := p.set.Read(false); sum != nil && r.Op != naming.Restore {
		// A backup of a state that took another's place would hide that from the next pass.
		if err := p.backups().CheckReplaced(ctx, p.id, sum.Lineage); errors.Is(err, state.Replaced) {
			return p.send(ctx, *r, r.Name+string(state.Replaced), event.New(event.StateBackupFailed, "%v", err))
		} else if err != nil {
			return err
		}
	}
	if err := p.backUp(ctx, r, true); err != nil {
		return err
	}
	if err := p.acceptRestored(ctx, r); err != nil {
		return err
	}
	return p.pruneBackups(ctx)
}

func (p *pass) pruneBackups(ctx context.Context) error {
	removed, err := p.backups().Prune(ctx, p.id, backup.Keep)
	if len(removed) > 0 {
		p.metrics().Pruned(p.id, len(removed))
	}
	return err
}

// adopt makes the object an owner of the state that a run wrote, and keeps p.set up to date.
func (p *pass) adopt(ctx context.Context, r *Run) error {
	if !mutates(r.Op) || r.ends() || r.Outcome.Untouched || p.owner(r).UID == "" || len(p.set.Found) == 0 {
		return nil
	}
	if p.seen.deleting && !p.seen.Disowning && r.Owner.UID != p.ref.UID {
		return nil // the deletion may have orphaned the Job, and the state with it
	}
	done, err := p.chunks().Adopt(ctx, p.set, p.adoption(p.owner(r)))
	switch {
	case errors.Is(err, state.Mislabelled): // the next pass reports this; booking must not wait for a person
		p.log().Warn("the state could not be adopted", "object", p.id.String(), "job", r.Name, "error", err)
		return nil
	case err != nil:
		return err
	case done.Set != nil:
		p.set = done.Set
		return nil
	}
	p.set, err = p.chunks().Gather(ctx, p.id)
	return err
}

// owner returns the object or, if it does not exist in the API server, the owner of the Job.
func (p *pass) owner(r *Run) corev1.ObjectReference {
	if p.ref.UID != "" {
		return p.ref
	}
	return r.Owner
}

func (p *pass) adoption(ref corev1.ObjectReference) chunks.Adoption {
	owner := chunks.Owner{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, UID: ref.UID}
	return chunks.Adoption{Owner: owner, LockIsStale: p.lockIsStale(), Lock: p.lockLease, Disown: p.seen.Disowning}
}

func (p *pass) lockIsStale() bool { return p.seen.Lock != nil && p.seen.Lock.Verdict == lock.Stale }

// backUp backs up the state that was gathered last, unless there is a backup. If the state cannot
// be read, it sends an event and carries on. When a run is booked, again is true: the event about
// an existing backup is sent again, because a launcher may have died before it sent it.
func (p *pass) backUp(ctx context.Context, r *Run, again bool) error {
	set, made, err := p.backups().Take(ctx, p.set)
	if errors.Is(err, state.NotFound) || errors.Is(err, state.Elsewhere) {
		return nil
	}
	p.metrics().BackedUp(p.id, made, err)
	var reason state.Reason
	switch {
	case errors.As(err, &reason):
		return p.send(ctx, *r, r.Name+string(reason), event.New(event.StateBackupFailed, "%v", err))
	case err != nil:
		return err
	}
	if !made && !again {
		return nil
	}
	return p.send(ctx, *r, set.Name, event.New(event.StateBackedUp, "serial %d is in secret %s", set.Serial, set.Name))
}

// repair makes the object an owner of the chunks that have lost it.
func (p *pass) repair(ctx context.Context) error {
	if postponed, _, err := p.yieldToHolders(ctx); postponed || err != nil {
		return err
	}
	e, err := p.chunks().Repair(ctx, p.set, p.adoption(p.ref), chunks.Pass{})
	if err != nil {
		return err
	}
	p.report.Again = true
	if e == nil || p.seen.Disowning { // without an event, the chunk that had no owner is gone by now
		return nil
	}
	return p.send(ctx, Run{}, p.set.Found[0].ResourceVersion, *e)
}

// cleanup deletes the state of a destroyed object, its leases and its roots. Backups and rescue sets stay.
func (p *pass) cleanup(ctx context.Context) error {
	postponed, dead, err := p.yieldToHolders(ctx)
	if postponed || err != nil {
		return err
	}
	deletion := chunks.Deletion{Object: p.id, Jobs: dead}
	if errors.Is(p.seen.State.Err, state.Encrypted) {
		deletion.EmptyVersion = p.seen.State.Version
		if err := p.markEmpty(ctx); err != nil {
			return err
		}
	}
	if p.lockIsStale() { // no Job is left that could release it
		deletion.StaleLock = p.seen.Lock.Lock.ID()
	}
	if err := p.chunks().Delete(ctx, deletion); err != nil {
		return err
	}
	if err := errors.Join(p.removeApplied(ctx), p.removeConfig(ctx, nil)); err != nil {
		return err
	}
	p.report.Gone = true
	last := p.seen.lastWriter()
	if last == nil || len(p.set.Found) == 0 {
		return nil
	}
	return p.send(ctx, *last, last.Name, event.New(event.StateDeleted, "the state is gone after job %s", last.Name))
}

// markEmpty records on the backup of an encrypted state that it has no resources, so that a later
// object of the same name may start without a state.
func (p *pass) markEmpty(ctx context.Context) error {
	set, _, err := p.backups().Take(ctx, p.set)
	if err != nil {
		return err
	}
	return p.backups().MarkEmpty(ctx, set)
}
