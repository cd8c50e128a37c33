package chunks

import (
	"context"
	"errors"
	"time"

	"github.com/cenkalti/backoff/v4"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// tries is how often a write is attempted before giving up because others keep changing the object.
const tries = 8

// errMoved means that the object has changed since it was read.
var errMoved = errors.New("others keep changing it: try again in the next pass")

// retry calls the function again, with growing pauses, while it returns errMoved. It gives up after the number of
// attempts in [tries].
func retry(ctx context.Context, try func() error) error {
	policy := backoff.NewExponentialBackOff(backoff.WithInitialInterval(10*time.Millisecond), backoff.WithMaxInterval(500*time.Millisecond), backoff.WithMaxElapsedTime(0))
	once := func() error {
		err := try()
		if err != nil && !errors.Is(err, errMoved) {
			return permanent(err)
		}
		return err
	}
	return backoff.Retry(once, backoff.WithContext(backoff.WithMaxRetries(policy, tries-1), ctx))
}

// permanent marks err as one that is not retried. It returns nil for nil.
func permanent(err error) error {
	if err == nil {
		return nil
	}
	return backoff.Permanent(err)
}

type getter func(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)

// reread reads a Secret again. If that fails, it returns the old one and the error.
func reread(ctx context.Context, get getter, old *corev1.Secret) (*corev1.Secret, error) {
	secret, err := get(ctx, old.Name, metav1.GetOptions{})
	if err != nil {
		return old, err
	}
	return secret, nil
}
