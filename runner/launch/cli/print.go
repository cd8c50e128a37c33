package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/table"
	"github.com/captf/captf-runner/runner/result"
)

// say prints a line for people to Err. Only results go to Out.
func (e Env) say(format string, args ...any) {
	fmt.Fprintln(e.Err, table.Printable(fmt.Sprintf(format, args...)))
}

// command wraps a command that takes one argument. It adds an exit code to the error, and makes the
// command fail if its result could not be printed.
func (e Env) command(run func(context.Context, Env, string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		e, out := e, &cmdline.Output{To: e.Out}
		e.Out = out
		err := failed(run(c.Context(), e, args[0]))
		if out.Err == nil || errors.Is(err, out.Err) {
			return err
		}
		if err == nil {
			return Exit{Code: result.ExitFailed, Err: out.Err}
		}
		e.say("%v", out.Err)
		return err
	}
}
