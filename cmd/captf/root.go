package main

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/nonempty"
	"github.com/captf/captf-runner/runner/launch/cli"
)

// app is what all commands share.
type app struct {
	name    string // what the user types
	streams streams
	flags   *configFlags
	getenv  func(string) string
	now     func() time.Time
}

// streams are the standard streams of the process.
type streams struct {
	In          io.Reader
	Out, ErrOut io.Writer
}

// newRootCommand builds the command tree. Each command has its own file.
func (a *app) newRootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:         "captf",
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: a.name},
		Short:       "Run Terraform or OpenTofu in Jobs; show and repair the states, locks and leases of their stacks",
		Long: `Run Terraform or OpenTofu in Kubernetes Jobs, and show and repair what those Jobs store. To start a Job, use
` + a.name + ` launch. To see how your stacks stand, use ` + a.name + ` status. If something is wrong, begin with: ` + a.name + ` doctor STACK

STACK is the name of a stack, such as prod. If stacks of several kinds have that name, write KIND/NAME as for
kubectl (workspace/app). The kinds of the Cluster API provider are tc, tm and tmp, and a stack that you start with a
name alone is of the kind tc. The name of the state's Secret or lock Lease works too.

The kubectl flags that select a cluster and a user work here, too.

Exit codes: 0 done, 1 failed, refused, missing or not as it should be, 2 usage; launch uses the runner's.`,
		SilenceErrors: true, SilenceUsage: true,
		Args: cobra.ArbitraryArgs, RunE: a.unknown,
		// launch has a hook of its own, and checks its flags itself.
		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return nonempty.Check(c.Flags()) },
	}
	root.SetIn(a.streams.In)
	root.SetOut(a.streams.Out)
	root.SetErr(a.streams.ErrOut)
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return cmdline.Usage(err) })
	a.flags.addTo(root.PersistentFlags())
	a.completeNamespace(root)
	a.completeContext(root)
	root.AddCommand(
		a.newLaunchCommand(),
		a.newStatusCommand(),
		a.newHistoryCommand(),
		a.newLogsCommand(),
		a.newPlanCommand(),
		a.newApproveCommand(),
		a.newOutputCommand(),
		a.newDoctorCommand(),
		a.newDebugCommand(),
		a.newLockCommand(),
		a.newLeaseCommand(),
		a.newStateCommand(),
		a.newImageCommand(),
		a.newVersionCommand(),
	)
	return root
}

// group returns a command that only has subcommands.
func (a *app) group(use, short string, commands ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: cobra.ArbitraryArgs, RunE: a.unknown}
	c.AddCommand(commands...)
	return c
}

// unknown reports a missing or unknown subcommand.
func (a *app) unknown(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return c.Help()
	}
	return cmdline.Usagef("unknown command %q: %s -h lists the commands", c.CommandPath()+" "+args[0], c.CommandPath())
}

// run runs one command line and returns the exit code.
func (a *app) run(ctx context.Context, args []string) int {
	root := a.newRootCommand()
	c, _, _ := root.Find(args)
	args, err := withDoubleDashes(root, args)
	if err == nil {
		root.SetArgs(append([]string{}, args...)) // for nil, cobra would take those of the process
		c, err = root.ExecuteContextC(ctx)
	}
	if launched, ok := errors.AsType[cli.Exit](err); ok {
		err = cmdline.Exit(launched)
	}
	return cmdline.Report(a.streams.ErrOut, c.CommandPath(), c.UseLine(), err, withAdvice)
}

// exactArgs is for a command that takes exactly the arguments in its usage line.
func exactArgs(n int, what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error { return cmdline.CheckArgs(args, n, what) }
}
