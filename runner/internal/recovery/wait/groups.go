package wait

import (
	"context"
	"crypto/rand"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// NoteGroups computes a [provider.GroupDigest] for each autoscaling group in the state, before an apply. If the update
// of a group is interrupted, the digest later shows whether an instance refresh was due. The state cannot show that,
// because a refresh overwrites the old values.
func (w *Waiter) NoteGroups(ctx context.Context) error {
	groups, err := w.storedObjects(ctx, func(at string) bool {
		_, isOpen := w.Resumption.CutOff()[at]
		return address.Type(at) == provider.GroupType && !isOpen
	})
	w.Resumption.Groups = map[string]string{}
	for at, group := range groups {
		w.Resumption.Groups[at] = provider.GroupDigest(rand.Text()[:8], group, group)
	}
	return err
}
