package launch

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/trust"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// gatherRuns reads the object's Jobs and their pods.
func (p *pass) gatherRuns(ctx context.Context) (err error) {
	if err := p.id.Validate(); err != nil {
		return err
	}
	if own := p.Clients.Namespace; own != "" && own != p.id.Namespace {
		return fmt.Errorf("the clients are for namespace %s: create a launcher for the object's namespace", own)
	}
	if p.view != nil && p.seen.unwitnessed != "" { // the watch may still show owners that the Jobs have lost
		return errUnproven
	}
	if p.view != nil {
		p.seen.Runs, err = p.view.runs(ctx, p.id)
	} else if p.seen.Runs, err = p.Clients.runs(ctx, p.id, LabelOp); err == nil {
		err = p.Clients.addPods(ctx, p.id, p.seen.Runs)
	}
	p.seen.Now = p.now()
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
	return nil
}

// readState reads the Secrets that were gathered, and the history on them.
func (p *pass) readState() {
	s := trust.Read(p.set, p.seen.applied(), p.set.CheckLabels())
	p.seen.State = StateView{
		Summary: s.Summary, Err: s.Err, Unfilled: s.Unfilled, Encrypted: s.Encrypted, Unclaimed: s.Unclaimed,
	}
	unowned := false
	for _, chunk := range slices.Concat(p.set.Found, p.set.Hidden) {
		if _, ok := naming.StatePart(naming.Suffix(p.id), chunk.Name); ok {
			owned := ownedBy(&chunk, p.ref.UID)
			p.seen.State.Owned, unowned = p.seen.State.Owned || owned, unowned || !owned
			p.seen.State.Booked = p.seen.State.Booked || chunk.Annotations[state.AnnotationInputsHash] != ""
		}
	}
	p.seen.State.Orphaned = p.seen.needsRepair(unowned)
	p.seen.History = historyOf(p.base())
}

// gatherCopies compares the state with its backups and rescue sets.
func (p *pass) gatherCopies(ctx context.Context) error {
	s, err := p.seen.State.read().Compare(ctx, p.backups(), p.id)
	p.seen.State.Err, p.seen.State.Unfilled = s.Err, s.Unfilled
	return err
}

// needsRepair reports whether the owner references of the state have to change, and can. unowned says that
// a chunk lacks one to the object. An object that is being deleted takes no state: it may have kept it.
func (o Observed) needsRepair(unowned bool) bool {
	switch {
	case o.Ownerless || errors.Is(o.State.Err, state.Mislabelled):
		return false
	case o.Disowning:
		return o.State.Owned
	}
	return unowned && !o.deleting && !o.State.Unclaimed && !o.State.elsewhere()
}

func ownedBy(secret *corev1.Secret, owner types.UID) bool {
	for _, ref := range secret.OwnerReferences {
		if ref.UID == owner {
			return true
		}
	}
	return false
}
