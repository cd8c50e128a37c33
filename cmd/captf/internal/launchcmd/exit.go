package launchcmd

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/follow"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/result"
)

// failed turns an error into a [cmdline.Exit] with the right exit code, and passes nil through. If the API server has not
// answered, the code says to try again later. It does not if the server has said that something is forbidden or does
// not exist.
func failed(err error) error {
	var ended follow.Exit
	switch {
	case err == nil:
		return nil
	case errors.As(err, &ended):
		return cmdline.Exit(ended)
	case errors.Is(err, request.ErrUnapproved), errors.Is(err, request.ErrUnreviewed), errors.Is(err, request.ErrTwin):
		return cmdline.Exit{Code: result.ExitPerson, Err: err}
	case errors.As(err, new(cmdline.Exit)):
		return cmdline.Exit{Code: result.ExitUsage, Err: err}
	case follow.Transient(err) || errors.Is(err, context.Canceled):
		return cmdline.Exit{Code: result.ExitRetry, Err: err}
	}
	return cmdline.Exit{Code: result.ExitFailed, Err: err}
}

// AdvisedPlan returns the command that makes the plan to approve, if a launch was refused for lack of an approval.
// Otherwise it returns "".
func AdvisedPlan(err error) string {
	plan, _ := errors.AsType[request.PlanFirst](err)
	return string(plan)
}
