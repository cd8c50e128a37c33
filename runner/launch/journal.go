package launch

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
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
	secret, err := s.secrets.Get(ctx, s.name, metav1.GetOptions{})
	switch {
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
	s.meta.ResourceVersion = version
	if data == nil {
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

// Mendable reports whether the next Job repairs a damaged state from this journal.
//
// Deprecated: It is exported only for the captf command.
func Mendable(j journal.Journal, held lock.Finding) bool {
	switch held.Verdict {
	case lock.Stale, lock.Free:
		return j.Mender(held.Lock.ID()) != nil
	}
	return false
}
