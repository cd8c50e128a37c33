package byhand

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Keep backs up the state in set, checks that the backup can be read, and returns the names of the backup's Secrets. It
// returns no names if the set holds no state. A state that is damaged or too large for a backup is copied byte for byte
// instead, see [Stack.setAside].
func (s Stack) Keep(ctx context.Context, set *chunks.Set) (kept []string, err error) {
	if set.Unclaimed() || set.Unfilled() {
		return nil, nil
	}
	taken, _, err := s.Copies().Take(ctx, set)
	switch {
	case errors.Is(err, state.NotFound), errors.Is(err, state.Elsewhere):
		return nil, nil
	case state.Damaged(err), errors.Is(err, state.TooLarge):
		return s.setAside(ctx, set)
	case err != nil:
		return nil, err
	}
	if _, err := s.Copies().Load(ctx, s.Object, taken); err != nil {
		return nil, err
	}
	for _, name := range taken.Secrets() {
		kept = append(kept, s.View().Stored(name))
	}
	return kept, nil
}

// setAside copies the Secrets of a state that is damaged or too large for a backup, byte for byte, as a restore does.
// It returns the names of the copies.
func (s Stack) setAside(ctx context.Context, set *chunks.Set) (kept []string, err error) {
	version := set.Version()
	for _, secret := range set.Found {
		part, _ := naming.StatePart(naming.Suffix(s.Object), secret.Name)
		name := naming.DamagedSecret(s.Suffix, version, part)
		aside, err := s.Clients.Secrets.Create(ctx, &corev1.Secret{
			Name: name, Labels: map[string]string{naming.LabelDamaged: s.Suffix},
			Immutable: new(true), Data: secret.Data,
		}, metav1.CreateOptions{})
		if apierrors.IsAlreadyExists(err) {
			aside, err = s.Clients.Secrets.Get(ctx, name, metav1.GetOptions{})
		}
		if err != nil {
			return nil, fmt.Errorf("copy secret %s to %s: %w", secret.Name, name, err)
		}
		if !bytes.Equal(aside.Data[state.DataKey], secret.Data[state.DataKey]) {
			return nil, fmt.Errorf("secret %s should be a copy of %s, but has other data: delete it", name, secret.Name)
		}
		kept = append(kept, name)
	}
	return kept, nil
}
