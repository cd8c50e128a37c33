// Package launchcmd implements the command captf launch, which runs one operation in the cluster, from a terminal or from CI,
// without a controller. It calls [launch.Launcher.Pass] in a loop until the Job has ended and its outcome is recorded.
// Each such call is a pass: one step of reconciliation. Start with [New].
//
// The error of a command is a [cmdline.Exit], with the same exit codes as captf-runner run.
package launchcmd

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/follow"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Env is the environment of the commands, provided by the program.
type Env struct {
	// Name returns the command as a person types it: captf or kubectl captf, with the flags that
	// select a cluster.
	Name     func() string
	In       io.Reader
	Out, Err io.Writer
	// Terminal is true if a person can answer questions on In.
	Terminal bool
	// Interrupts delivers SIGINT and SIGTERM.
	Interrupts <-chan os.Signal
	// Connect returns a client, and the namespace selected by flags and kubeconfig.
	Connect func() (kubernetes.Interface, string, error)
	// Listed returns the stack of the command if a stack file lists it, and otherwise nil. The field may be nil too.
	Listed func() *stackfile.Stack
	// Output reads the output of another stack, for --var-from. It returns [Changing] while a Job changes that stack.
	Output func(context.Context, stackfile.Reading) (state.Output, error)
	// Among is nil, unless the launch is one of several that a command makes.
	Among *Among
	// Poll is how long a command waits between two looks at its Job; 0 means 2 seconds.
	Poll time.Duration
}

const defaultPoll = 2 * time.Second

// about lists the operations that get a subcommand, each with its line in the help.
var about = []struct {
	op   naming.Op
	text string
}{
	{naming.Apply, "apply the root; on a terminal, show the plan and ask first"},
	{naming.Plan, "show what an apply or a destroy would do, and the hash to approve it with"},
	{naming.Refresh, "read the real infrastructure into the state"},
	{naming.Drift, "find out how the real infrastructure differs from the root"},
	{naming.Destroy, "destroy everything, and then remove the state"},
	{naming.Recover, "import what a killed apply has created, and change no resource"},
	{naming.Restore, "put a backup or a rescue set in the state's place"},
	{naming.Exec, "run import, state rm, state mv or the like, after a backup"},
}

// New returns the command launch with a subcommand for each operation.
func New(e Env) *cobra.Command {
	if e.Poll == 0 {
		e.Poll = defaultPoll
	}
	if e.Name == nil {
		e.Name = func() string { return "captf" }
	}
	if e.Listed == nil {
		e.Listed = func() *stackfile.Stack { return nil }
	}
	c := &cobra.Command{
		Use:   "launch",
		Short: "Run an operation in a Job, and follow it",
		Long: `Run an operation on a stack's state in a Job of its own, and follow it until it has ended. No controller is
needed. The Job waits for a lock no longer than --lock-timeout. It releases the stale lock of a Job whose pod is gone,
and no other.

An apply records its image, root, variables and outputs. The other operations take from there what you leave out;
plan and apply take the image, the policy and the outputs, and without a stack file also the credentials.

STACK is your name for the stack, such as prod. The first plan or apply creates its state.

Exit codes: 0 done, 1 failed, 2 usage, 3 try again later, 4 a person is needed, 5 drift (with --fail-on-drift).`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return failed(cmdline.Usagef("unknown operation %q: use apply, plan, refresh, drift, destroy, recover, restore, exec, attach or cancel", args[0]))
			}
			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
		// Ignore unknown flags here, so that a mistyped operation is reported, and not the flags that follow it.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
	}
	for _, a := range about {
		c.AddCommand(e.newOp(a.op, a.text))
	}
	c.AddCommand(e.newAttach(), e.newCancel())
	describe(c, e.Name)
	return c
}

func (e Env) newOp(op naming.Op, text string) *cobra.Command {
	options := request.NewOptions(op)
	parse := options.Request
	if e.Among != nil {
		parse = e.Among.parser(options)
	}
	c := &cobra.Command{
		Use:         string(op) + " STACK",
		Annotations: stackfile.LaunchAnnotations(op),
		Short:       text,
		Args:        oneArg("one STACK, such as prod"),
		RunE:        e.command(parse),
	}
	if op == naming.Apply || op == naming.Destroy {
		c.Long = text + "\n\n" + aboutAsking
	}
	if op == naming.Exec {
		c.Use += " [flags] -- COMMAND..."
		c.Long = aboutExec
		c.Args = func(c *cobra.Command, args []string) error {
			if c.ArgsLenAtDash() != 1 {
				return failed(cmdline.Usagef("want one STACK, then -- and the command, such as prod -- state list"))
			}
			options.SetCommand(args[1:])
			return nil
		}
	}
	options.AddFlags(c.Flags())
	return c
}

const aboutAsking = "Without a terminal, this command needs --auto-approve or --approve."

const aboutExec = `Run a command of the runtime with the stack's root and lock, after a backup of the state: import, state rm,
state mv, state replace-provider, taint, untaint, state list, providers or version. Any other is refused.

The image, the root and the variables come from the last apply, unless you name others. An import needs a root
that declares the resource. If the root only calls a module, every address begins with ` + request.CalledModule + `.`

func (e Env) newAttach() *cobra.Command {
	var attach request.Attach
	c := &cobra.Command{
		Use:         "attach JOB|STACK",
		Annotations: stackfile.Reads.Annotations(),
		Short:       "Follow a Job, or the newest Job of a stack, and record its outcome",
		Args:        oneArg("the name of one Job or stack"),
		RunE:        e.command(attach.Request),
	}
	attach.AddFlags(c.Flags())
	return c
}

func oneArg(what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error { return failed(cmdline.CheckArgs(args, 1, what)) }
}

func (e Env) forRequest(ctx context.Context, screen *display.Screen) request.Env {
	return request.Env{Name: e.Name, Connect: e.Connect, Terminal: e.Terminal, Listed: e.Listed(), Output: e.outputReader(ctx, screen), Say: screen.Once}
}

func (e Env) follow(ctx context.Context, screen *display.Screen, req *request.Request) (err error) {
	among := cmp.Or(e.Among, &Among{})
	among.Report, err = follow.Run(ctx, follow.Env{
		Screen: screen, In: e.In, Terminal: e.Terminal, Interrupts: e.Interrupts, Poll: e.Poll, Ask: among.Ask, Answered: among.Answered,
	}, req)
	return err
}

// command returns the body of a command: it turns its one argument into a request, and carries that out.
// The error has an exit code, and the command also fails if its result could not be printed.
func (e Env) command(parse parser) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		out := &cmdline.Output{To: e.Out}
		screen := &display.Screen{Out: out, Err: e.Err, Captf: e.Name, Stack: e.stackNamer(c.Context(), args[0])}
		req, err := parse(c.Context(), e.forRequest(c.Context(), screen), args[0])
		if err == nil && req != nil {
			err = e.follow(c.Context(), screen, req)
		}
		err = failed(err)
		if out.Err == nil || errors.Is(err, out.Err) {
			return err
		}
		if err == nil {
			return cmdline.Exit{Code: result.ExitFailed, Err: out.Err}
		}
		screen.Say("%v", out.Err)
		return err
	}
}
