// Package wholediff reads a diff that is too long for the Secret of its review.
package wholediff

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/options/planjson"
	"github.com/captf/captf-runner/internal/stored/attachment"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/runner/naming"
)

// Secrets is the part of client-go's SecretInterface that this package uses.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
}

// Load replaces r.Diff, which may be only the start of a long diff, by the whole diff from its own Secrets. name is the
// Secret that r was read from. After an error, r is unchanged.
func Load(ctx context.Context, secrets Secrets, name string, r *review.Review) error {
	if r.WholeDiff == "" {
		return nil
	}
	first := attachment.Diff(name)
	diff, err := attachment.Join(func(n int) ([]byte, error) {
		secret, err := secrets.Get(ctx, naming.Part(first, n), metav1.GetOptions{})
		if absent.Is(err) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		return secret.Data[attachment.Key], nil
	})
	if err != nil {
		return fmt.Errorf("read the whole diff in secret %s: %w", first, err)
	}
	if planjson.Digest(diff) != r.WholeDiff {
		return fmt.Errorf("secret %s has the diff of another plan", first)
	}
	r.Diff = string(diff)
	return nil
}
