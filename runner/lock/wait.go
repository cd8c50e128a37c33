package lock

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
)

// Wait is the outcome of [WaitFree].
type Wait struct {
	Waited time.Duration
	Holder Info // the last holder seen; zero if there was none
}

// WaitFree waits until the lock is free or ctx ends. It polls, because a Job's role may get a Lease
// but not watch it. It tolerates errors that may be temporary, and returns any other, such as
// Forbidden, at once.
//
// If ctx ends first, the error wraps that of ctx and names the holder, or says why the last read
// failed.
func WaitFree(ctx context.Context, leases Getter, name string) (Wait, error) {
	start := time.Now()
	var w Wait
	var reason error // the last holder or read error; a read that ctx has interrupted does not replace it
	look := func() error {
		l, err := get(ctx, leases, name)
		if err == nil && l.Held() {
			w.Holder = l.Info
			err = errors.New(w.Holder.String())
		}
		if err != nil && (reason == nil || ctx.Err() == nil) {
			reason = err
		}
		return err
	}
	pauses := backoff.NewExponentialBackOff(
		backoff.WithInitialInterval(time.Second),
		backoff.WithMaxInterval(5*time.Second),
		backoff.WithRandomizationFactor(0.2),
		backoff.WithMaxElapsedTime(0), // only ctx ends the wait
	)
	err := retry(ctx, pauses, look)
	w.Waited = time.Since(start)
	switch {
	case err == nil:
		return w, nil
	case ctx.Err() != nil:
		return w, fmt.Errorf("wait for lock %s: %w: %w", name, ctx.Err(), reason)
	}
	return w, fmt.Errorf("wait for lock %s: %w", name, err)
}
