package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/replay"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/cli/inventory"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func (a *app) newDebugCommand() *cobra.Command {
	flags := &objectFlags{}
	options := replay.Options{Folders: map[string]string{}}
	c := &cobra.Command{
		Use: "debug STACK|job/NAME [-- RUNNER_FLAGS]", Short: "Repeat a Job's plan, or open a shell in its root, with docker on a copy of the state",
		Long: `Write the inputs of a Job, or of the stack's last one, to a private folder in TMPDIR, and print the path of a script in it.
The script prints the Job's plan, or runs a command such as sh in its root, on a fresh copy of the state.
The folder holds the Job's credentials: remove it afterwards. If a script starts the runner, give its flags after --.
A launch with -f, --var, --var-file or --cli-config needs --keep-root to be debugged after a success.`,
		ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			if dash := c.ArgsLenAtDash(); dash >= 0 {
				args, options.Flags = args[:dash], args[dash:]
			}
			if len(options.Flags) > 0 && !strings.HasPrefix(options.Flags[0], "-") {
				return cmdline.Usagef("want only flags of the runner after --, got %q: give a command to the script that this prints", options.Flags[0])
			}
			if err := flags.args(c, args); err != nil {
				return err
			}
			return a.debug(c.Context(), flags, args, options)
		},
	}
	flags.flags(c)
	c.Flags().StringVar(&options.RunnerImage, "runner-image", "", "take the runner from this image, if the Job's own is too old")
	c.Flags().FuncP("volume", "v", "mount `FOLDER:PATH`, in place of a volume that cannot be copied or of a module in the image; repeatable", options.AddFolder)
	return c
}

func (a *app) debug(ctx context.Context, flags *objectFlags, args []string, options replay.Options) error {
	cl, job, err := a.jobToDebug(ctx, flags, args)
	if err != nil {
		return err
	}
	config, _, err := a.flags.load()
	if err != nil {
		return err
	}
	r, err := replay.Gather(ctx, cl.client.CoreV1(), config, job, options)
	if err != nil {
		return fmt.Errorf("job %s: %w", job.Name, err)
	}
	dir, err := filepath.Abs(os.TempDir())
	if err == nil {
		dir, err = os.MkdirTemp(dir, "captf-debug-")
	}
	if err != nil {
		return err
	}
	if err := r.Write(dir); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	script := shell.Quote(filepath.Join(dir, replay.Script))
	if r.Failure != "" {
		fmt.Fprintf(a.streams.ErrOut, "job %s has failed:\n%s\n\n", job.Name, result.Plain(r.Failure))
	}
	fmt.Fprintf(a.streams.ErrOut, debugGuide, dir, job.Name, script, table.Printable(r.Root(dir)))
	if r.Failure != "" && (r.Op() == naming.Apply || r.Op() == naming.Destroy) {
		fmt.Fprintf(a.streams.ErrOut, beyondPlan, r.Op())
	}
	for _, missing := range r.Missing {
		fmt.Fprintf(a.streams.ErrOut, "warning: the script lacks %s\n", table.Printable(missing))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(a.streams.ErrOut, "warning: %s\n", table.Printable(warning))
	}
	_, err = fmt.Fprintln(a.streams.Out, script)
	return err
}

const debugGuide = `%s has the root and the credentials of job %s: remove it afterwards
Each of these works on a fresh copy of the state:
  %[3]s                # the plan
  %[3]s sh             # a shell in the root
  %[3]s tofu console   # one command; terraform works too
  TF_LOG=debug %[3]s
After the first of them, edit the root in %[4]s
`

const beyondPlan = `A plan may not reach the error of the %[1]s. For the debug log of a real %[1]s, give the next Job the variable
CAPTF_DEBUG_LOG=/dev/stderr. That log holds credentials, and your log collectors get it.
`

// jobToDebug returns the Job that the arguments name, or the last one of the stack that they name.
func (a *app) jobToDebug(ctx context.Context, flags *objectFlags, args []string) (*cluster, *batchv1.Job, error) {
	name, isJob := strings.CutPrefix(strings.Join(args, ""), "job/")
	if !isJob && !jobmark.IsLaunched(name) {
		cl, o, err := a.object(ctx, flags, args)
		if errors.As(err, new(inventory.NoMatch)) {
			err = fmt.Errorf("%w; %s", err, nameTheJob)
		}
		if err != nil {
			return nil, nil, err
		}
		job, err := cl.lastJob(ctx, o)
		return cl, job, err
	}
	cl, err := a.connect()
	if err != nil {
		return nil, nil, err
	}
	job, err := cl.job(ctx, name)
	return cl, job, err
}

const nameTheJob = "name a Job of your own as job/NAME"

func (cl *cluster) lastJob(ctx context.Context, o naming.Object) (*batchv1.Job, error) {
	launched, err := cl.Look(ctx, o)
	if err != nil {
		return nil, err
	}
	past, err := store.Store{Secrets: cl.Secrets}.Read(ctx, naming.Suffix(o))
	if err != nil {
		return nil, err
	}
	var last launch.Run
	if len(launched) > 0 {
		last = launched[len(launched)-1]
	}
	for _, r := range past.Runs { // only the history knows a standalone Job
		if r.Plain != nil && r.Started.After(last.CreatedAt) {
			last.Name = r.Job
		}
	}
	if last.Name == "" {
		return nil, fmt.Errorf("%s has no Job in namespace %s: %s", cl.name(o), o.Namespace, nameTheJob)
	}
	return cl.job(ctx, last.Name)
}

func (cl *cluster) job(ctx context.Context, name string) (*batchv1.Job, error) {
	job, err := cl.Jobs.Get(ctx, name, metav1.GetOptions{})
	switch {
	case !absent.Is(err):
		return job, err
	case jobmark.IsLaunched(name):
		return nil, fmt.Errorf("namespace %s has no job %s, and a root is not kept for longer than its Job: launch a plan with the same inputs and --keep-root, and debug that", cl.namespace, name)
	}
	return nil, fmt.Errorf("namespace %s has no job %s: create it with suspend: true, so that it does not run, and debug that", cl.namespace, table.Printable(name))
}
