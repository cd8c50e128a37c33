package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/forget"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/state"
)

type purgeFlags struct {
	forgetFlags
	lineages []string
}

const notPurged = "nothing was deleted"

func (a *app) newStatePurgeCommand() *cobra.Command {
	flags := &purgeFlags{mayLackState: true}
	c := flags.addTo(&cobra.Command{
		Use: "purge STACK", Short: "Delete the backups, the history and all else that is left of a forgotten stack",
		Annotations: stackfile.Changes.Annotations(),
		Args:        flags.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error { return a.purge(c.Context(), flags, args) },
	})
	c.Flags().StringArrayVar(&flags.lineages, "lineage", nil, "delete the copies of the state with this `lineage` although it was never destroyed; repeatable")
	return c
}

func (a *app) purge(ctx context.Context, flags *purgeFlags, args []string) error {
	cl, r, name, err := a.forgetRequest(ctx, &flags.forgetFlags, args)
	if err != nil {
		return err
	}
	secrets, err := cl.inventory().Secrets(ctx, "")
	if err != nil {
		return fmt.Errorf("purge %s: %w", name, err)
	}
	left, err := r.Remnants(ctx, secrets)
	if err != nil {
		return fmt.Errorf("purge %s: %w", name, err)
	}
	if len(left) == 0 {
		return fmt.Errorf("%w: namespace %s has nothing of %s", state.NotFound, cl.namespace, name)
	}
	lineages, err := r.Lineages(ctx)
	if err != nil {
		return fmt.Errorf("purge %s: %w", name, err)
	}
	for _, m := range left {
		a.note(m.Kind + "/" + m.Name)
	}
	for _, l := range lineages {
		a.note(describeLineage(l))
	}
	a.note("The backups are the last copies of this state that captf has. Nothing can restore it afterwards.")
	err = a.consentToPurge(ctx, flags, r, lineages)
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

func describeLineage(l forget.Lineage) string {
	content := fmt.Sprintf("has %d %s", l.Resources, plural.Of("resource", l.Resources))
	if l.Unread {
		content = "cannot be read, and may have resources"
	}
	return fmt.Sprintf("The state with lineage %s %s; its newest copy is %s, from %s.", l.Lineage, content, l.Name, table.Stamp(l.Time))
}

// consentToPurge asks about each state that was never destroyed, and then about the purge. --yes answers only the
// latter, because whoever gives it may know of the name's last state alone.
func (a *app) consentToPurge(ctx context.Context, flags *purgeFlags, r forget.Request, lineages []forget.Lineage) error {
	command := flags.command(r, "purge")
	var open []string
	for _, l := range lineages {
		if !l.MayHaveResources() {
			continue
		}
		command += " " + shell.Join("--lineage", l.Lineage)
		if !slices.Contains(flags.lineages, l.Lineage) {
			open = append(open, l.Lineage)
		}
	}
	for _, lineage := range open {
		why := "the state with lineage " + lineage + " was never destroyed, and these may be its only copies"
		if flags.yes || !cmdline.Keyboard(a.streams.In) {
			return fmt.Errorf("%s, because %s: if another state has its resources, or they are gone, run `%s --yes`", notPurged, why, command)
		}
		if !a.confirms(ctx, table.Printable("Warning: "+why+". Give it up? Only yes is accepted: ")) {
			return errors.New(notPurged)
		}
	}
	return a.consent(ctx, flags.yes, command, "Delete these objects?", notPurged)
}
