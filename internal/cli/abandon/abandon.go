// Package abandon lets Ctrl-C end a command during work that takes no context, such as a read from
// standard input.
package abandon

import "context"

// OnCancel returns the result of work, or the cause as soon as ctx is done. Then work runs on until
// the process exits, so it must change nothing that lasts.
func OnCancel[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var value, zero T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = work()
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
		return zero, context.Cause(ctx)
	}
}
