package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// runView is how a run is printed.
type runView struct {
	ID string `json:"id"`
	history.Run
	// Command hides the stored form. Only captf status sets it, to a command line.
	Command string `json:"command,omitempty"`
}

// reasonOnlyLog is the reason given to a run of a user's own Job that has left a log but no entry in the history, as
// when a check of its stack has refused it. captf logs shows such a run, and captf history does not.
const reasonOnlyLog = "not-recorded"

// viewRun returns the view of a run, or nil if r is nil.
func viewRun(r *history.Run) *runView {
	if r == nil {
		return nil
	}
	return &runView{ID: r.ID(), Run: *r}
}

func (a *app) newHistoryCommand() *cobra.Command {
	which, out := &objectFlags{}, &output{}
	c := &cobra.Command{
		Use: "history STACK", Short: "List the runs of a stack, newest first, and who has started them",
		Annotations: stackfile.Reads.Annotations(),
		Args:        which.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			_, views, err := a.runs(c.Context(), which, args)
			if err != nil {
				return err
			}
			views = slices.DeleteFunc(views, func(v runView) bool { return v.Reason == reasonOnlyLog })
			return a.print(out, views, func() error { return a.historyTable(out, views) })
		},
	}
	which.suffixFlag(c)
	out.listFlags(c, asWide)
	return c
}

// runs connects to the cluster, and returns the runs of the command's stack, newest first.
func (a *app) runs(ctx context.Context, which *objectFlags, args []string) (*cluster, []runView, error) {
	target, err := which.target(args)
	if err != nil {
		return nil, nil, err
	}
	cl, err := a.connect()
	if err != nil {
		return nil, nil, err
	}
	stack, err := cl.inventory().FindStack(ctx, target)
	if err != nil {
		return nil, nil, cl.orBare(ctx, target.Suffix, err)
	}
	h, err := store.Store{Secrets: cl.Secrets}.Read(ctx, stack.Suffix)
	if err != nil {
		return nil, nil, err
	}
	logs, err := cl.inventory().Secrets(ctx, history.LabelLog+"="+stack.Suffix)
	if err != nil {
		return nil, nil, err
	}
	h = h.With(stack.Jobs...)
	for _, log := range logs {
		run := history.FromLog(log.ObjectMeta)
		if _, isLaunched := naming.ParseJob(stack.Object, run.Job); !isLaunched {
			run.Reason = reasonOnlyLog
		}
		h = h.With(run)
	}
	judged, err := cl.judgeUnrecorded(ctx, stack)
	if err != nil {
		return nil, nil, err
	}
	h, err = cl.withPods(ctx, stack.Object.Namespace, h.WithJobs(stack.Jobs))
	if err != nil {
		return nil, nil, err
	}
	takeOutcomes(h.Runs, judged)
	if err := cl.markByPods(ctx, stack, h.Runs); err != nil {
		return nil, nil, err
	}
	views := []runView{}
	for _, r := range slices.Backward(h.Runs) {
		views = append(views, *viewRun(&r))
	}
	return cl, views, nil
}

func (a *app) historyTable(out *output, views []runView) error {
	heading := []string{"RUN", "STARTED", "WHO", "OPERATION", "COMMIT", "APPROVED", "CHANGES", "OUTCOME"}
	noted := slices.ContainsFunc(views, func(v runView) bool { return v.Note != "" })
	if noted {
		heading = append(heading, "NOTE")
	}
	if out.wide() {
		heading = append(heading, "JOB", "MESSAGE")
	}
	var rows [][]string
	for _, v := range views {
		row := []string{v.ID, table.Stamp(v.Started), v.Who, v.operation(), v.commit(), prefix(v.Approved, shortHash), v.changes(), v.outcome()}
		if noted {
			row = append(row, v.Note)
		}
		if out.wide() {
			row = append(row, v.Name(), v.Message)
		}
		rows = append(rows, row)
	}
	return a.list(out, heading, rows, "No run is recorded.")
}

func prefix(text string, length int) string { return text[:min(len(text), length)] }

func (v runView) operation() string {
	if v.Targeted {
		return string(v.Op) + " (targeted)"
	}
	return string(v.Op)
}

func (v runView) commit() string {
	if v.LocalChanges {
		return prefix(v.Commit, 8) + "+changes"
	}
	return prefix(v.Commit, 8)
}

func (v runView) outcome() string {
	if v.Stopping() {
		return "Stopping"
	}
	if v.Reason == history.ReasonPending {
		return "Pending (" + v.Message + ")"
	}
	if v.Reason == "" || strings.EqualFold(strings.ReplaceAll(v.Reason, "-", ""), v.Outcome) {
		return v.Outcome
	}
	return fmt.Sprintf("%s (%s)", v.Outcome, v.Reason)
}

// changes returns the cell for the column CHANGES: "+added ~changed -destroyed", and what else the run has done.
func (v runView) changes() string {
	c, known := v.counts()
	var cells []string
	if known {
		cells = append(cells, fmt.Sprintf("+%d ~%d -%d", c.Add, c.Change, c.Destroy))
	}
	for i, n := range []int{c.Import + v.Recovered, c.Move, c.Forget} {
		if n > 0 {
			cells = append(cells, fmt.Sprint(n, []string{" imported", " moved", " forgotten"}[i]))
		}
	}
	return strings.Join(cells, ", ")
}

// counts returns what a run has done, or what a plan or a drift check has found. A replacement counts as one resource
// added and one destroyed, as it does in Terraform.
func (v runView) counts() (c result.Changes, known bool) {
	switch p, d := v.Plan, v.Drift; {
	case v.Changes != nil:
		return *v.Changes, true
	case p != nil && v.Op == naming.Plan:
		return result.Changes{Add: p.Create + p.Replace, Change: p.Update, Destroy: p.Delete + p.Replace, Import: p.Import, Move: p.Move, Forget: p.Forget}, true
	case d != nil:
		return result.Changes{Add: d.Create + d.Replace, Change: d.Update, Destroy: d.Delete + d.Replace}, true
	}
	return c, false
}
