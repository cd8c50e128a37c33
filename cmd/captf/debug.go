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
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
)

func (a *app) newDebugCommand() *cobra.Command {
	flags := &objectFlags{}
	c := &cobra.Command{
		Use: "debug STACK|JOB", Short: "Print the docker command that repeats a run as a plan",
		Long: `Write the root and settings of a Job, or of the stack's last one, to a private folder in TMPDIR, and print the docker
command that repeats it as a plan on the real state. The folder holds the Job's credentials: remove it afterwards.
A launch with -f, --var, --var-file or --cli-config needs --keep-root to be debugged after a success.`,
		Args: flags.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error { return a.debug(c.Context(), flags, args) },
	}
	flags.flags(c)
	return c
}

func (a *app) debug(ctx context.Context, flags *objectFlags, args []string) error {
	cl, job, err := a.jobToDebug(ctx, flags, args)
	if err != nil {
		return err
	}
	config, _, err := a.flags.load()
	if err != nil {
		return err
	}
	r, err := replay.Gather(ctx, cl.client.CoreV1(), config, job)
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
	fmt.Fprintf(a.streams.ErrOut, "%s has the root and the credentials of job %s: remove it afterwards\n", dir, job.Name)
	fmt.Fprintf(a.streams.ErrOut, "left out, because they belong to that run: %s\n", strings.Join(r.Omitted, " "))
	for _, missing := range r.Missing {
		fmt.Fprintf(a.streams.ErrOut, "warning: the command lacks %s\n", table.Printable(missing))
	}
	_, err = fmt.Fprintln(a.streams.Out, r.Command(dir))
	return err
}

// jobToDebug returns the Job that the arguments name, or the last one of the stack that they name.
func (a *app) jobToDebug(ctx context.Context, flags *objectFlags, args []string) (*cluster, *batchv1.Job, error) {
	if len(args) == 0 || !jobmark.IsLaunched(args[0]) {
		cl, o, err := a.object(ctx, flags, args)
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
	job, err := cl.Jobs.Get(ctx, args[0], metav1.GetOptions{})
	if absent.Is(err) {
		err = fmt.Errorf("namespace %s has no job %s, and a root is not kept for longer than its Job: launch a plan with the same inputs and --keep-root, and debug that", cl.namespace, args[0])
	}
	return cl, job, err
}

func (cl *cluster) lastJob(ctx context.Context, o naming.Object) (*batchv1.Job, error) {
	runs, err := cl.Look(ctx, o)
	if err != nil {
		return nil, err
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%s has no Job in namespace %s", cl.name(o), o.Namespace)
	}
	return cl.Jobs.Get(ctx, runs[len(runs)-1].Name, metav1.GetOptions{})
}
