package wait

import (
	"context"
	"crypto/rand"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// NoteGroups takes the digests of the autoscaling groups before an apply. After a refresh, the state no longer shows
// what a cut-off update has changed.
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
