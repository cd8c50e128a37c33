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
)

// gatherRuns reads the object's Jobs and their pods.
func (p *pass) gatherRuns(ctx context.Context) (err error) {
	if err := p.id.Validate(); err != nil {
		return err
	}
	if own := p.Clients.Namespace; own != "" && own != p.id.Namespace {
		return fmt.Errorf("the clients are for namespace %s: create a launcher for the object's namespace", own)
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
		Orphaned: p.ref.UID != "" && !s.Unclaimed && !errors.Is(s.Err, state.Mislabelled) && !errors.Is(s.Err, state.Elsewhere) && p.orphaned(),
	}
	p.seen.History = historyOf(p.base())
}

// gatherCopies compares the state with its backups and rescue sets.
func (p *pass) gatherCopies(ctx context.Context) error {
	s, err := p.seen.State.read().Compare(ctx, p.backups(), p.id)
	p.seen.State.Err, p.seen.State.Unfilled = s.Err, s.Unfilled
	return err
}

// orphaned reports whether a chunk of the state lacks an owner reference to the object, or has one
// that it must not.
func (p *pass) orphaned() bool {
	for i := range p.set.Found {
		if _, ok := naming.StatePart(naming.Suffix(p.id), p.set.Found[i].Name); ok && ownedBy(&p.set.Found[i], p.ref.UID) == p.seen.Disowning {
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
