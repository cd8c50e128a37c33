package chunks

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/trust"
)

// Unclaimed reports whether the state is a single Secret that lacks the labels of an owning object, and is provably
// empty. A terraform_remote_state leaves such a Secret if it reads a state that does not exist.
func (s *Set) Unclaimed() bool {
	return len(s.Hidden) == 0 && len(s.Found) > 0 && trust.IsUnclaimed(s.Object, s.Found[0].Labels, s.Source(false))
}

// Claim adds the labels by which the object's Jobs find the state, if the set is [Set.Unclaimed]. Otherwise it does
// nothing. If the Secret has changed since it was read, the error is the server's conflict.
func (a API) Claim(ctx context.Context, set *Set) error {
	if !set.Unclaimed() {
		return nil
	}
	base := &set.Found[0]
	selector, _ := set.selector() // cannot fail: Unclaimed has validated the object
	claimed, err := a.addMetadata(ctx, base, metav1.ObjectMeta{Labels: selector})
	if err != nil {
		return fmt.Errorf("label secret %s: %w", base.Name, err)
	}
	*base = *claimed
	return nil
}
