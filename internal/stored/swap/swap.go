// Package swap has the shared retry loop for a compare-and-swap of a document that others write too.
package swap

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
)

// ErrConflict means that a document is no longer at the version that was read.
var ErrConflict = errors.New("somebody else has changed it")

// Repeat calls the function try until it returns anything but [ErrConflict], or until ctx ends. The function should
// read a document, change it, and write it only if it is still at the version that was read.
func Repeat(ctx context.Context, try func() error) error {
	pauses := backoff.NewExponentialBackOff(backoff.WithInitialInterval(2*time.Millisecond), backoff.WithMaxInterval(250*time.Millisecond), backoff.WithMaxElapsedTime(0))
	for {
		err := try()
		if !errors.Is(err, ErrConflict) {
			return err
		}
		select {
		case <-time.After(pauses.NextBackOff()):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}
