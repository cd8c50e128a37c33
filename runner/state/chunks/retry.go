package chunks

import (
	"context"
	"errors"
	"time"

	"github.com/cenkalti/backoff/v4"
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
		if errors.Is(err, errMoved) {
			return err
		}
		return backoff.Permanent(err) // nil stays nil
	}
	return backoff.Retry(once, backoff.WithContext(backoff.WithMaxRetries(policy, tries-1), ctx))
}
