// Package parts deletes content that is split over several Secrets. [naming.Part] gives the name of each part.
package parts

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
)

// Secrets is the part of client-go's SecretInterface that this package uses.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Drop deletes every part whose index is at least the parameter from. The parameter first is the name of the Secret
// with part 0. Drop deletes the parts in descending order, so that an error leaves no gap, and a second call finds the
// remaining parts.
func Drop(ctx context.Context, secrets Secrets, first string, from int) error {
	name := naming.Part(first, from)
	_, err := secrets.Get(ctx, name, metav1.GetOptions{})
	if err == nil {
		err = Drop(ctx, secrets, first, from+1)
	}
	if err == nil {
		err = secrets.Delete(ctx, name, metav1.DeleteOptions{})
	}
	if absent.Is(err) {
		return nil
	}
	return err
}
