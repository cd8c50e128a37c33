package chunks

import (
	"context"
	"encoding/json"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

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
	patch, _ := json.Marshal(metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{ResourceVersion: base.ResourceVersion, Labels: selector}})
	claimed, err := a.Secrets.Patch(ctx, base.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("label secret %s: %w", base.Name, err)
	}
	*base = *claimed
	return nil
}
