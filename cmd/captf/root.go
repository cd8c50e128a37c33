package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/table"
)

// app is what all commands share.
type app struct {
	name    string // the program as the user types it: "captf" or "kubectl captf"
	streams streams
	flags   *configFlags
	getenv  func(string) string
	now     func() time.Time
	// poll and interrupts are those of launchcmd.Env. Without interrupts, a launch takes the signals of the process.
	poll       time.Duration
	interrupts chan os.Signal

	args []string // the command line, without the program's name
	// among and shared are nil, unless the app is for one of the stacks of a [batch].
	among  *launchcmd.Among
	shared *shared

	stackFile string           // the value of --stack-file
	file      *stackfile.File  // nil unless the command has taken flags from a stack file
	listed    *stackfile.Stack // the stack that the command names, if file lists it
	typed     string           // if file is set: [programs.captf] with only the flags that were typed
}

// streams are the standard streams of the process.
type streams struct {
	In          io.Reader
	Out, ErrOut io.Writer
}

// newRootCommand builds the command tree. Each command has its own file.
func (a *app) newRootCommand() *cobra.Command {
	var wantsVersion bool
	root := &cobra.Command{
		Use:         "captf",
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: a.name},
		Short:       "Run Terraform or OpenTofu in Jobs; show and repair the states, locks and leases of their stacks",
		Long: `Run Terraform or OpenTofu in Kubernetes Jobs, and show and repair what those Jobs store. To start a Job, use
` + a.name + ` launch. To see how your stacks stand, use ` + a.name + ` status. If something is wrong, begin with: ` + a.name + ` doctor STACK

STACK is the name of a stack, such as prod. If stacks of several kinds have that name, write KIND/NAME as for
kubectl (workspace/app). The name of the state's Secret or lock Lease works too.

A file captf.yaml in this folder, or above it in the repository, can give each stack its flags. The kubectl flags that
select a cluster and a user work here, too.

Exit codes: 0 done, 1 failed, refused, missing or not as it should be, 2 usage; launch uses the runner's.`,
		SilenceErrors: true, SilenceUsage: true,
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if wantsVersion && len(args) == 0 {
				return a.printVersion()
			}
			if len(args) == 2 && args[0] == "resume" {
				return a.answerResume(c.Context(), args[1])
			}
			return a.unknown(c, args)
		},
		// Refuse empty flag values. The command launch replaces this hook with its own, and does that check itself.
		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return cmdline.CheckNotEmpty(c.Flags()) },
	}
	root.SetIn(a.streams.In)
	root.SetOut(a.streams.Out)
	root.SetErr(a.streams.ErrOut)
	root.SetFlagErrorFunc(a.flagError)
	root.SetHelpFunc(withPlainSwitches(root.HelpFunc()))
	root.Flags().BoolVar(&wantsVersion, "version", false, "print the version of this program")
	a.flags.addTo(root.PersistentFlags())
	root.PersistentFlags().StringVar(&a.stackFile, cmdline.StackFileFlag, "", "the `file` with the flags of each stack, or "+cmdline.NoStackFile+" (default: the nearest "+stackfile.Name+")")
	a.completeNamespace(root)
	a.completeContext(root)
	addUnder(root, "Plan and apply", a.newLaunchCommand(), a.newPlanCommand(), a.newApproveCommand())
	addUnder(root, "See what has happened", a.newStatusCommand(), a.newStacksCommand(), a.newHistoryCommand(), a.newLogsCommand(), a.newOutputCommand())
	addUnder(root, "Find a fault", a.newDoctorCommand(), a.newDebugCommand(), a.newImageCommand())
	addUnder(root, "Inspect and repair what is stored", a.newStateCommand(), a.newLockCommand(), a.newLeaseCommand())
	root.AddCommand(a.newVersionCommand())
	a.addExamples(root, "")
	return root
}

// group returns a command that only has subcommands.
func (a *app) group(use, short string, commands ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: cobra.ArbitraryArgs, RunE: a.unknown}
	c.AddCommand(commands...)
	return c
}

// run runs one command line and returns the exit code.
func (a *app) run(ctx context.Context, args []string) int {
	root := a.newRootCommand()
	meant := launchMeant(root, args)
	if meant != nil {
		fmt.Fprintf(a.streams.ErrOut, "%s: nothing was started, because the word launch is missing. Run:\n  %s\n", a.name, table.Printable(relaunch.Typed(a.name, meant)))
		return cmdline.ExitUsage
	}
	c, err := a.execute(ctx, root, args)
	return reportError(a.streams.ErrOut, c, err)
}

// execute runs one command line in the app's tree of commands, and returns the command that it has called.
func (a *app) execute(ctx context.Context, root *cobra.Command, args []string) (*cobra.Command, error) {
	c, _, _ := root.Find(args)
	args, err := withDoubleDashes(root, args)
	if err == nil {
		args, err = a.withStackFile(c, args)
	}
	if err == nil {
		a.args = args
		root.SetArgs(append([]string{}, args...)) // never pass nil, for which cobra would use os.Args
		c, err = root.ExecuteContextC(ctx)
	}
	return c, err
}

// reportError prints the error of a command, if it has one, and returns its exit code.
func reportError(w io.Writer, c *cobra.Command, err error) int {
	return cmdline.Report(w, c.CommandPath(), c.UseLine(), err, withAdvice)
}

// exactArgs returns a check that a command has exactly n arguments. The parameter what describes the wanted arguments
// in the usage error.
func exactArgs(n int, what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error { return cmdline.CheckArgs(args, n, what) }
}
