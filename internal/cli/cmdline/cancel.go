package cmdline

import "context"

// UnlessCancelled lets Ctrl-C end a command during work that takes no context, such as a read from standard input.
//
// It runs work in a goroutine, and returns its result. If ctx ends first, it returns the context's cause at
// once. work then keeps running until the process exits, so it must have no lasting effects.
func UnlessCancelled[T any](ctx context.Context, work func() (T, error)) (T, error) {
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
