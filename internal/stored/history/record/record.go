// Package record reads and writes the Secret with the runs of a state, for launchers and for the runner.
package record

import (
	"context"
	"fmt"
	"maps"
	"reflect"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/kube/upsert"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/swap"
	"github.com/captf/captf-runner/runner/naming"
)

// Secrets reads and writes the Secrets of one namespace, without a cache. Its methods return the API server's errors.
type Secrets interface {
	Get(ctx context.Context, name string) (*secret.Secret, error)
	Create(ctx context.Context, s *secret.Secret) error
	Update(ctx context.Context, s *secret.Secret) error
}

// Store has the histories of one namespace.
type Store struct{ Secrets Secrets }

// Read returns the history of a state, which is empty if there is none.
func (s Store) Read(ctx context.Context, suffix string) (history.History, error) {
	h, _, err := s.read(ctx, suffix)
	return h, err
}

// read returns the history of a state, and the Secret that holds it. If that Secret does not exist, it returns an empty
// history and nil.
func (s Store) read(ctx context.Context, suffix string) (history.History, *secret.Secret, error) {
	name := history.SecretName(suffix)
	stored, err := s.Secrets.Get(ctx, name)
	if absent.Is(err) {
		return history.History{}, nil, nil
	}
	if err != nil {
		return history.History{}, nil, fmt.Errorf("get secret %s: %w", name, err)
	}
	h, err := history.Decode(stored.Data)
	if err != nil {
		return h, nil, fmt.Errorf("secret %s: %w", name, err)
	}
	return h, stored, nil
}

// Begin is like [Store.Change], but tries to create the Secret without reading it first. That saves a request for a
// stack that has no history yet.
func (s Store) Begin(ctx context.Context, o naming.Object, change func(history.History) history.History) error {
	err := s.write(ctx, o, change(history.History{}), nil)
	if upsert.MayExist(err) {
		return s.Change(ctx, o, change)
	}
	return err
}

// Change replaces the stack's history by the result of the function change. After a conflict with another writer it
// starts again, until ctx ends. It never overwrites a Secret that it cannot decode, and never stores a history without
// runs.
func (s Store) Change(ctx context.Context, o naming.Object, change func(history.History) history.History) error {
	return swap.Repeat(ctx, func() error {
		before, stored, err := s.read(ctx, naming.Suffix(o))
		if err != nil {
			return err
		}
		after := change(before)
		if len(after.Runs) == 0 || reflect.DeepEqual(before, after) {
			return nil
		}
		err = s.write(ctx, o, after, stored)
		if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || stored != nil && absent.Is(err) {
			return swap.ErrConflict
		}
		return err
	})
}

// write stores the history h. If old, the Secret as it was read, is nil, write creates the Secret. Otherwise it updates
// the Secret, and fails if that has changed since it was read.
func (s Store) write(ctx context.Context, o naming.Object, h history.History, old *secret.Secret) error {
	meta, data, err := h.Encode(o)
	if err != nil {
		return err
	}
	if old == nil {
		return s.Secrets.Create(ctx, &secret.Secret{ObjectMeta: meta, Data: data})
	}
	delete(old.Labels, history.LabelDestroyed)
	old.Labels, old.Annotations, old.Data = overlay(old.Labels, meta.Labels), overlay(old.Annotations, meta.Annotations), data
	return s.Secrets.Update(ctx, old)
}

// overlay returns a copy of the first map, with the entries of the second added. So an update of a Secret keeps the
// labels or annotations that others have added.
func overlay(theirs, ours map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, theirs)
	maps.Copy(all, ours)
	return all
}
