package launchcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/follow"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Changing is the error of [Env.Output] while a Job changes the stack, so that its outputs are not final.
type Changing struct{ Job string }

func (c Changing) Error() string { return fmt.Sprintf("job %s is changing its outputs", c.Job) }

// outputReader returns the function that reads an output for --var-from. That waits until no Job changes the output's
// stack, and reads each output once.
func (e Env) outputReader(ctx context.Context, screen *display.Screen) func(stackfile.Reading) (state.Output, error) {
	known := map[stackfile.Reading]state.Output{}
	return func(r stackfile.Reading) (state.Output, error) {
		if output, isKnown := known[r]; isKnown {
			return output, nil
		}
		for {
			output, err := e.Output(ctx, r)
			if err == nil {
				known[r] = output
			}
			if !errors.As(err, new(Changing)) {
				return output, err
			}
			screen.Once("waiting for %s: %v", r.Stack, err)
			select {
			case <-ctx.Done():
				return output, ctx.Err()
			case <-e.Interrupts:
				screen.Say("no job was created")
				return output, follow.Exit{Code: result.ExitRetry}
			case <-time.After(e.Poll):
			}
		}
	}
}
