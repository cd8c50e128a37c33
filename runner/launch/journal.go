package launch

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Journal returns the recovery journal of the state with this secret_suffix. It can be read and
// changed; only a run creates one.
func (c Clients) Journal(suffix string) *journal.Handle {
	return &journal.Handle{Store: &journalSecret{secrets: c.Secrets, name: naming.JournalSecret(suffix)}}
}

type journalSecret struct {
	secrets Secrets
	name    string
	meta    metav1.ObjectMeta // as last read
}

func (s *journalSecret) String() string { return "secret " + s.name }

func (s *journalSecret) Load(ctx context.Context) ([]byte, string, error) {
	switch secret, err := s.secrets.Get(ctx, s.name, metav1.GetOptions{}); {
	case absent.Is(err):
		return nil, "", nil
	case err != nil:
		return nil, "", err
	default:
		s.meta = secret.ObjectMeta
		return secret.Data[journal.DataKey], secret.ResourceVersion, nil
	}
}

func (s *journalSecret) Swap(ctx context.Context, version string, data []byte) (_ string, err error) {
	next := &corev1.Secret{}
	if s.meta.ResourceVersion = version; data == nil {
		err = s.secrets.Delete(ctx, s.name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &version}})
	} else {
		next, err = s.secrets.Update(ctx, &corev1.Secret{ObjectMeta: s.meta, Data: map[string][]byte{journal.DataKey: data}}, metav1.UpdateOptions{})
	}
	switch {
	case apierrors.IsConflict(err), absent.Is(err):
		return "", journal.ErrConflict
	case err != nil:
		return "", err
	}
	return next.ResourceVersion, nil
}

// Mendable reports whether the next Job mends a damaged state from this journal.
func Mendable(j journal.Journal, held lock.Finding) bool {
	switch held.Verdict {
	case lock.Stale, lock.Free:
		return j.Mender(held.Lock.ID()) != nil
	}
	return false
}

func (p *pass) gatherJournal(ctx context.Context) error {
	j, err := p.Clients.Journal(naming.Suffix(p.id)).Read(ctx)
	p.seen.State.Journaled = err != nil || len(j.Runs) > 0
	p.seen.State.Strays = err != nil || slices.ContainsFunc(j.Runs, func(r journal.Run) bool {
		return slices.ContainsFunc(r.Entries, func(e journal.Entry) bool { return e.ID+e.ImportID != "" })
	})
	p.seen.State.Recovering, p.seen.State.Searchable = j.Pending(), j.Searchable()
	if p.seen.State.Mendable = Mendable(j, *p.seen.Lock); errors.Is(err, journal.ErrUnreadable) {
		return nil // the Job reports it
	}
	return err
}

// Recoverable reports whether the Job could not save its state, and has left a journal from which
// the next one recovers by itself.
func (o Outcome) Recoverable() bool {
	return o.Verdict == StateUnsaved && o.Result != nil && o.Result.Journal != "" && !result.TooLarge(o.Message)
}
