package page

import (
	"context"

	"github.com/cenkalti/backoff/v4"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	size = 8 // Secrets per page, which is also how many too many [Secrets] may read
	// tries is how often a list is started from its first page. It has to start again if its continue token has
	// expired.
	tries = 4
)

// Lister lists the Secrets of one namespace.
type Lister interface {
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error)
}

// Secrets returns the Secrets that match selector, read from etcd and not from a cache. It reads no further page once
// it has more than limit Secrets. It returns the API server's errors unwrapped.
func Secrets(ctx context.Context, from Lister, selector string, limit int) (found []corev1.Secret, err error) {
	try := func() error {
		found = nil
		for page, err := range pages(ctx, from.List, selector, size) {
			switch {
			case apierrors.IsResourceExpired(err):
				return err
			case err != nil:
				return backoff.Permanent(err)
			}
			if found = append(found, page.Items...); len(found) > limit {
				break
			}
		}
		return nil
	}
	// Retry without a pause: the continue token of a new list is valid for minutes.
	err = backoff.Retry(try, backoff.WithContext(backoff.WithMaxRetries(&backoff.ZeroBackOff{}, tries-1), ctx))
	return found, err
}
