//go:build integration || e2e

// Package launchtest runs captf launch inside a test's process. The tests in e2e cannot import captf's own packages,
// and the built program would not let them play the terminal, or shorten its pauses. The build tags keep everybody else out.
package launchtest

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/result"
)

// Env is what the command gets from its program.
type Env = launchcmd.Env

// Run runs the command with the words after "captf launch". It returns the exit code, and the error that captf would
// still print, if any.
func Run(ctx context.Context, env Env, args []string) (int, error) {
	c := launchcmd.New(env)
	c.SetArgs(args)
	c.SilenceErrors, c.SilenceUsage = true, true
	err := c.ExecuteContext(ctx)
	if exit, ok := errors.AsType[cmdline.Exit](err); ok {
		return exit.Code, exit.Err
	}
	if err != nil {
		return result.ExitUsage, err // cobra has refused a flag
	}
	return 0, nil
}
