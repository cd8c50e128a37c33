package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
)

// logView is the saved log of a run.
type logView struct {
	Run runView `json:"run"`
	Log string  `json:"log"`
	// Omitted is the number of bytes from the start of the log that were not kept.
	Omitted int64 `json:"omittedBytes"`
}

func (a *app) newLogsCommand() *cobra.Command {
	which, out := &objectFlags{}, &output{}
	var follow bool
	// cut splits the arguments into STACK and the optional RUN. With --suffix there is no STACK.
	cut := func(args []string) (object, run []string) {
		n := len(args)
		if n == 2 && which.suffix == "" || n == 1 && which.suffix != "" {
			return args[:n-1], args[n-1:]
		}
		return args, nil
	}
	c := &cobra.Command{
		Use: "logs STACK [RUN]", Short: "Print the end of the log of the newest run, or of one that history lists",
		Annotations: stackfile.Reads.Annotations(),
		Long: `Print the end of a run's log, as its runner has saved it. The pod and the Job need not exist any more. RUN is the
first column of history, or the name of the Job.`,
		ValidArgsFunction: a.completeObject,
		Args: func(c *cobra.Command, args []string) error {
			object, _ := cut(args)
			return which.args(c, object)
		},
		RunE: func(c *cobra.Command, args []string) error {
			object, name := cut(args)
			if follow && c.Flags().Changed("output") {
				return cmdline.Usagef("-f prints text as it comes: leave out -o or -f")
			}
			cl, run, err := a.findRun(c.Context(), which, object, name)
			if err != nil {
				return err
			}
			if follow && run.RunsInPod() {
				// No container is named, because its name in a user's own Job is not known. If the pod has several, the
				// API server's error asks for one.
				return a.followPod(c.Context(), cl, run.Plain.Pod, "")
			}
			if follow {
				var pod string
				pod, run, err = a.awaitPod(c.Context(), cl, run, func() (runView, error) {
					_, now, err := a.findRun(c.Context(), which, object, []string{run.ID})
					return now, err
				})
				if err != nil {
					return err
				}
				if pod != "" {
					defer fmt.Fprintf(a.streams.ErrOut, "for the outcome, and any job that follows: %s launch attach %s -n %s\n", cl.captf, table.Printable(run.Job), cl.namespace)
					return a.followPod(c.Context(), cl, pod, launch.RunnerContainer)
				}
			}
			v, err := cl.log(c.Context(), run)
			if err != nil {
				return err
			}
			return a.print(out, v, func() error { return a.printLog(v) })
		},
	}
	which.suffixFlag(c)
	out.flags(c)
	c.Flags().BoolVarP(&follow, "follow", "f", false, "if the run has not ended, print the log of its pod until it does")
	return c
}

// findRun connects to the cluster, and returns the stack's run whose ID or Job is name[0]. If name is nil, it returns
// the newest run.
func (a *app) findRun(ctx context.Context, which *objectFlags, object, name []string) (*cluster, runView, error) {
	cl, runs, err := a.runs(ctx, which, object)
	if err != nil {
		return nil, runView{}, err
	}
	if len(runs) == 0 {
		return nil, runView{}, errors.New("no run is recorded")
	}
	i := slices.IndexFunc(runs, func(r runView) bool { return name == nil || name[0] == r.ID || name[0] == r.Job })
	if i < 0 {
		return nil, runView{}, fmt.Errorf("no run %q is recorded: %s history lists the runs", name[0], cl.captf)
	}
	return cl, runs[i], nil
}

func (cl *cluster) log(ctx context.Context, run runView) (logView, error) {
	secret, err := cl.Secrets.Get(ctx, history.LogName(run.UID), metav1.GetOptions{})
	if absent.Is(err) && run.Plain != nil {
		return logView{}, fmt.Errorf("run %s has no saved log: a plain Job saves one only with --keep-log; while its pod exists, try: %s logs -n %s %s",
			table.Printable(run.ID), cl.kubectl, cl.namespace, table.Printable(run.Plain.Pod))
	}
	if absent.Is(err) {
		return logView{}, fmt.Errorf("run %s has no saved log: only %d logs are kept, and a runner saves none if it is older or has not started; while its pod exists, try: %s logs -n %s job/%s",
			table.Printable(run.ID), history.MaxLogs, cl.kubectl, cl.namespace, table.Printable(run.Job))
	}
	if err != nil {
		return logView{}, fmt.Errorf("read the log: %w", err)
	}
	log := history.DecodeLog(secret.Data)
	return logView{Run: run, Log: string(log.Text), Omitted: log.Omitted}, nil
}

func (a *app) printLog(v logView) error {
	about := fmt.Sprintf("run %s, %s at %s: %s", v.Run.ID, v.Run.operation(), table.Stamp(v.Run.Started), v.Run.outcome())
	if v.Omitted > 0 {
		about += fmt.Sprintf("; the first %d bytes of its log were not kept", v.Omitted)
	}
	a.note(about)
	var text strings.Builder
	for line := range strings.Lines(v.Log) {
		text.WriteString(table.Printable(strings.TrimSuffix(line, "\n")) + "\n")
	}
	_, err := io.WriteString(a.streams.Out, text.String())
	return err
}
