package launchcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
)

// cancelTimeout limits the command cancel, in case the API server does not answer. The command does not react to
// signals, so that an interrupt cannot leave a cancel half done.
const cancelTimeout = 2 * time.Minute

func (e Env) newCancel() *cobra.Command {
	var options request.Cancel
	c := &cobra.Command{
		Use:         "cancel JOB|STACK",
		Annotations: stackfile.Changes.Annotations(),
		Short:       "Stop a Job and its successors, or whatever runs for a stack",
		Long: `Stop a Job and its successors, or whatever runs for a stack. The pod saves its state and releases its lock, no
further Job is started, and the approval of an unfinished apply or destroy ends. Nothing is rolled back.

The command does not wait for the pod to end. It also succeeds if nothing runs.`,
		Args: oneArg("the name of one Job or stack"),
		RunE: func(c *cobra.Command, args []string) error { return failed(e.cancel(c.Context(), &options, args[0])) },
	}
	options.AddFlags(c.Flags())
	return c
}

func (e Env) cancel(ctx context.Context, options *request.Cancel, name string) error {
	ctx, release := context.WithTimeout(ctx, cancelTimeout)
	defer release()
	screen := &display.Screen{Out: e.Out, Err: e.Err, Captf: e.Name, Stack: e.stackNamer(ctx, name)}
	req, err := options.Request(ctx, request.Env{Name: e.Name, Connect: e.Connect, Say: screen.Once}, name)
	if err != nil {
		return err
	}
	if err := req.Run(ctx, screen); err != nil {
		return fmt.Errorf("the cancel of %s is not complete: %w; run this command again", name, err)
	}
	return nil
}
