package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/runner/state"
)

func (a *app) newStatePurgeCommand() *cobra.Command {
	flags := &forgetFlags{mayLackState: true}
	return flags.addTo(&cobra.Command{
		Use: "purge STACK", Short: "Delete the backups, the history and all else that is left of a forgotten stack",
		Args: flags.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error { return a.purge(c.Context(), flags, args) },
	})
}

func (a *app) purge(ctx context.Context, flags *forgetFlags, args []string) error {
	cl, r, name, err := a.forgetRequest(ctx, flags, args)
	if err != nil {
		return err
	}
	secrets, unlisted := cl.inventory().Secrets(ctx, "")
	left, err := r.Remnants(ctx, secrets)
	if err := cmp.Or(unlisted, err); err != nil {
		return fmt.Errorf("purge %s: %w", name, err)
	}
	if len(left) == 0 {
		return fmt.Errorf("%w: namespace %s has nothing of %s", state.NotFound, cl.namespace, name)
	}
	for _, m := range left {
		a.note(m.Kind + "/" + m.Name)
	}
	a.note("The backups are the last copies of this state that captf has. Nothing can restore it afterwards.")
	err = a.consent(ctx, flags, r, "purge", "Delete these objects?", "nothing was deleted")
	if err == nil {
		_, err = r.Remnants(ctx, nil) // a run may have started during the question
	}
	if err == nil {
		err = r.Purge(ctx, left)
	}
	if err == nil {
		_, err = fmt.Fprintln(a.streams.Out, name, "is purged; Jobs that you wrote stay, with what they own")
	}
	return err
}
