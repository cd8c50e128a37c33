package operation

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/runner/internal/failure"
)

// InitPinned is [Operation.Init], repeated without those pins of --provider-version that the configuration
// rules out. Only init knows the constraints of all modules.
func (o *Operation) InitPinned(ctx context.Context) error {
	for {
		initErr := o.Init(ctx)
		var failed *failure.Error
		if !errors.As(initErr, &failed) {
			return initErr
		}
		again, err := o.Root.UnpinRejected(failed.Tail)
		if err != nil {
			return err
		}
		if !again {
			return initErr
		}
	}
}
