package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/forget"
	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/state"
)

type forgetFlags struct {
	objectFlags
	yes bool
}

func (f *forgetFlags) addTo(c *cobra.Command) *cobra.Command {
	f.flags(c)
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask")
	return c
}

func (a *app) newStateForgetCommand() *cobra.Command {
	flags := &forgetFlags{}
	c := &cobra.Command{
		Use: "forget STACK", Short: "Give up the state of a stack, and leave its resources as they are",
		Annotations: stackfile.Changes.Annotations(),
		Long: `Give up the state of a stack after you have copied it to another stack or backend. This backs up the state, and then
deletes it with the stack's Jobs and recorded roots. It touches no resource, and no state in a root's own backend.
Afterwards the name is new, so another apply would create everything again. state purge deletes what is left.`,
		Args: flags.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error { return a.forget(c.Context(), flags, args) },
	}
	return flags.addTo(c)
}

// forgetRequest finds the stack that the command line names. It also returns the stack's name for messages.
func (a *app) forgetRequest(ctx context.Context, flags *forgetFlags, args []string) (_ *cluster, r forget.Request, name string, _ error) {
	cl, o, suffix, err := a.storedState(ctx, &flags.objectFlags, args)
	if err != nil {
		return nil, r, "", err
	}
	r = forget.Request{Clients: cl.Clients, Object: o, Suffix: suffix, Captf: cl.captf, Kubectl: cl.kubectl}
	if r.Misplaced() {
		r.Target = shell.Join("--suffix", suffix, "-n", o.Namespace)
		return cl, r, "the suffix " + suffix, nil
	}
	r.Target = shell.Join(cl.name(o), "-n", o.Namespace)
	r.Object.Cluster, err = cl.inventory().ClusterOfNextJob(ctx, o)
	return cl, r, cl.name(o), err
}

func (a *app) forget(ctx context.Context, flags *forgetFlags, args []string) error {
	cl, r, name, err := a.forgetRequest(ctx, flags, args)
	if err != nil {
		return err
	}
	o := r.Object
	present, err := r.Look(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("forget the state of %s: %w", name, err)
	case present.Nothing() && len(present.Copies) == 0:
		return cl.withNames(ctx, o, fmt.Errorf("%w: namespace %s has nothing of %s", state.NotFound, o.Namespace, inventory.Name(o)))
	case present.Nothing():
		_, err := fmt.Fprintln(a.streams.Out, table.Printable("the state of "+name+" is forgotten already"))
		return err
	}
	for _, line := range describeForgetting(name, present) {
		a.note(line)
	}
	if err := a.consent(ctx, flags.yes, flags.command(r, "forget"), "Forget this state?", "nothing was forgotten"); err != nil {
		return err
	}
	kept, err := r.Do(ctx, present)
	if len(kept) > 0 {
		fmt.Fprintln(a.streams.ErrOut, "a copy of the state is kept in", strings.Join(kept, ", "))
	}
	if err != nil {
		return fmt.Errorf("forget the state of %s: %w", name, err)
	}
	_, err = fmt.Fprintln(a.streams.Out, table.Printable("the state of "+name+" is forgotten, and no resource was touched"))
	return err
}

// command returns the command line of this subcommand of captf state, without --yes.
func (f *forgetFlags) command(r forget.Request, subcommand string) string {
	command := r.Captf + " state " + subcommand + " " + r.Target
	if f.cluster != "" {
		command += " --cluster-name " + shell.Quote(f.cluster)
	}
	return command
}

// consent asks the question of a command, unless that has --yes. Unless the user agrees, it returns an error that
// starts with the text refused.
func (a *app) consent(ctx context.Context, yes bool, command, question, refused string) error {
	if yes {
		return nil
	}
	if !cmdline.Keyboard(a.streams.In) {
		return fmt.Errorf("%s, because there is no terminal to ask on: to consent, run `%s --yes`", refused, command)
	}
	if !a.confirms(ctx, question+" Only yes is accepted: ") {
		return errors.New(refused)
	}
	return nil
}

// describeForgetting returns the lines that tell the user what captf state forget is about to delete.
func describeForgetting(name string, p forget.Present) []string {
	const again = "Forgetting it touches no resource, but another apply without this state would create everything again."
	var lines []string
	sum, err := p.State.Read(false)
	switch {
	case err == nil:
		doc, _ := p.State.Source(false).Open() // cannot fail, since Read has just succeeded on the same data
		plain, _ := io.ReadAll(doc)
		lines = append(lines, fmt.Sprintf("The state of %s has %s, serial %d and lineage %s.", name, countResources(sum.Resources, plain), sum.Serial, sum.Lineage))
	case errors.Is(err, state.Encrypted):
		lines = append(lines, fmt.Sprintf("The state of %s is encrypted, and has serial %d and lineage %s.", name, sum.Serial, sum.Lineage))
	case errors.Is(err, state.Elsewhere):
		lines = append(lines, fmt.Sprintf("The state of %s is in its root's own backend, and stays there.", name))
	case errors.Is(err, state.NotFound):
		lines = append(lines, fmt.Sprintf("The state of %s is gone, and only its backups or records are left.", name))
	default:
		lines = append(lines, fmt.Sprintf("The state of %s cannot be read (%s), and may have resources.", name, state.ReasonOf(err)))
	}
	if !p.Journal.Copied {
		for _, entry := range viewJournal(p.Journal.Journal) {
			lines = append(lines, fmt.Sprintf("Its journal goes too, which says that an object of %s may exist outside the state.", entry.Address))
		}
	}
	return append(lines, again)
}
