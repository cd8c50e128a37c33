// Package cli implements the command captf launch, which runs one operation in the cluster, from a
// terminal or from CI, without a controller. It makes the passes of package launch in a loop until
// the Job is booked. Start with [New].
//
// The error of a command is an [Exit], with the same exit codes as captf-runner run.
package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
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
	// Kind parses the kind of KIND/NAME, for a program that takes only its own. If it is nil, an
	// object is written as for captf.
	Kind func(string) (naming.Kind, bool)
	// Poll is the interval between passes; 0 means 2 seconds.
	Poll time.Duration
}

const defaultPoll = 2 * time.Second

// Exit is an error with the exit code for the program.
type Exit struct {
	Code int
	Err  error // nil if everything has been printed already
}

func (e Exit) Error() string { return cmdline.Exit(e).Error() }

func (e Exit) Unwrap() error { return e.Err }

// failed adds an exit code to an error that has none. Trying again helps if the API server does not
// answer, but not if it says that something is forbidden or does not exist.
func failed(err error) error {
	switch {
	case err == nil || errors.As(err, new(Exit)):
		return err
	case errors.As(err, new(cmdline.Exit)):
		return Exit{Code: result.ExitUsage, Err: err}
	case passing(err) || errors.Is(err, context.Canceled):
		return Exit{Code: result.ExitRetry, Err: err}
	}
	return Exit{Code: result.ExitFailed, Err: err}
}

// about describes the operations.
var about = []struct {
	op   naming.Op
	text string
}{
	{naming.Apply, "apply the root; on a terminal, show the plan and ask first"},
	{naming.Plan, "show what an apply or a destroy would do, and the hash to approve it with"},
	{naming.Refresh, "read the real infrastructure into the state"},
	{naming.Drift, "find out how the real infrastructure differs from the root"},
	{naming.Destroy, "destroy everything, and then remove the state"},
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
	c := &cobra.Command{
		Use:   "launch",
		Short: "Run an operation in a Job, and follow it",
		Long: `Run an operation on an object's state in a Job of its own, and follow it until it has ended. No controller is
needed. The Job waits for a lock no longer than --lock-timeout. It releases the stale lock of a Job whose pod is gone,
and no other.

An apply records its image, root, variables and outputs. The other operations take from there what you leave out;
plan and apply take only the image and the outputs.

OBJECT is the name of the state, such as prod. The first plan or apply creates it.

Exit codes: 0 done, 1 failed, 2 usage, 3 try again later, 4 a person is needed, 5 drift (with --fail-on-drift).`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return failed(cmdline.Usagef("unknown operation %q: use apply, plan, refresh, drift, destroy, restore, exec or attach", args[0]))
			}
			return nil
		},
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
		// The flags after a mistyped operation are not what is wrong.
		FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true},
	}
	for _, a := range about {
		c.AddCommand(e.newOp(a.op, a.text))
	}
	c.AddCommand(e.newAttach())
	return c
}

func (e Env) newOp(op naming.Op, text string) *cobra.Command {
	o := &options{op: op}
	c := &cobra.Command{
		Use:   string(op) + " OBJECT",
		Short: text,
		Args:  oneArg("one OBJECT, such as prod"),
		RunE:  e.command(func(ctx context.Context, e Env, object string) error { return e.launch(ctx, o, object) }),
	}
	if op == naming.Exec {
		o.takeCommand(c)
	}
	o.flags(c)
	return c
}

func oneArg(what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error { return failed(cmdline.CheckArgs(args, 1, what)) }
}

// launch runs one operation.
func (e Env) launch(ctx context.Context, o *options, arg string) error {
	if err := o.clearPlanJSON(); err != nil {
		return err
	}
	client, namespace, err := e.Connect()
	if err != nil {
		return err
	}
	object, err := e.object(ctx, client, namespace, o, arg)
	if err != nil {
		return err
	}
	if err := o.checkSecrets(ctx, client, namespace); err != nil {
		return err
	}
	launcher := &launch.Launcher{Clients: launch.NewClients(client, namespace), WaitForForeignLock: o.waitForLock}
	if o.dryRun {
		return e.preview(ctx, launcher, object, o.output)
	}
	f := e.follower(client, launcher, object)
	f.detach, f.json, f.failOnDrift = o.detach, o.output == outputJSON, o.failOnDrift
	f.planJSON = o.planJSON
	object.note = func(text string) { f.once("%s", text) }
	f.mine = func(r launch.Run) bool { return r.Op == o.op && r.Tick == object.desired.Tick }
	return f.run(ctx)
}
