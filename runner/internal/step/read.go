package step

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// Reading is a command that changes nothing and takes no lock, so that it can be killed at any moment.
type Reading struct {
	Name    string
	Args    []string
	Env     []string      // NAME=value pairs, which replace those of the run
	Limit   time.Duration // 0 means none
	MayFail bool          // a non-zero exit code is no error, so that the output can still be used
}

// Read runs the command c, and streams its standard output to the function read. That output is never shown.
func (r *Runner) Read(ctx context.Context, c Reading, read func(io.Reader) error) error {
	return r.Do(c.Name, func() error {
		if c.Limit > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, c.Limit)
			defer cancel()
		}
		exit, output, err := r.Runtime.Read(ctx, c.Args, c.Env, read)
		r.Report.Step(c.Name, exit, 1)
		switch {
		case r.Stop.Cause() != nil:
			return failure.Interrupted(r.Stop, c.Name, "the step was interrupted")
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return fmt.Errorf("%s: no answer within %s", c.Name, c.Limit)
		case exit.Code > 0 && (!c.MayFail || exit.Signal != 0):
			return r.Failed(c.Name, exit, output)
		case err != nil:
			return fmt.Errorf("%s: %w", c.Name, err)
		}
		return nil
	})
}
