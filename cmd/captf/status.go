package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/captf/captf-runner/internal/history"
	"github.com/captf/captf-runner/internal/inventory"
	"github.com/captf/captf-runner/internal/table"
	"github.com/captf/captf-runner/runner/naming"
)

// statusView is how one stack stands.
type statusView struct {
	Object    string `json:"object"` // empty if the labels do not name it
	Namespace string `json:"namespace"`
	Suffix    string `json:"suffix"`
	// Destroyed is when the state was deleted, if there is no new one.
	Destroyed time.Time    `json:"destroyed,omitzero"`
	Last      *runView     `json:"last"`       // nil if no run is known
	Check     *runView     `json:"driftCheck"` // nil if there was none since the last apply
	WaitsFor  history.Wait `json:"waitsFor,omitempty"`
	// Problem says why the history cannot be read. The other fields then go by the Jobs alone.
	Problem string `json:"problem,omitempty"`
}

func (a *app) newStatusCommand() *cobra.Command {
	all, out := false, &output{}
	c := &cobra.Command{
		Use: "status", Short: "List the stacks with their last run, their drift, and what waits for a person",
		Args: exactArgs(0, "no argument"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, _ []string) error {
			views, err := listIn(c.Context(), a, all, func(cl *cluster) ([]statusView, error) { return cl.status(c.Context()) })
			if err != nil {
				return err
			}
			return a.print(out, views, func() error { return a.statusTable(out, views, all) })
		},
	}
	c.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the stacks of all namespaces")
	out.listFlags(c)
	return c
}

// status makes two lists, and a third if a run may be waiting for an answer.
func (cl *cluster) status(ctx context.Context) ([]statusView, error) {
	stacks, err := cl.inventory().Stacks(ctx)
	if err != nil {
		return nil, err
	}
	views := []statusView{}
	for _, s := range stacks {
		views = append(views, viewStatus(s))
	}
	if !slices.ContainsFunc(views, statusView.mayAsk) {
		return views, nil
	}
	plans, err := cl.inventory().Secrets(ctx, naming.LabelPlan)
	if err != nil {
		return nil, err
	}
	unanswered := map[string]bool{}
	for _, plan := range plans {
		unanswered[plan.Namespace+"/"+plan.Name] = plan.Annotations[naming.AnnotationAnswer] == ""
	}
	for i, v := range views {
		if v.mayAsk() && unanswered[v.Namespace+"/"+naming.PlanSecret(v.Last.Job)] {
			views[i].WaitsFor = history.Answer
		}
	}
	return views, nil
}

func (v statusView) mayAsk() bool {
	return v.Last != nil && v.Last.Asks && v.Last.Outcome == history.Running
}

func viewStatus(s *inventory.Stack) statusView {
	v := statusView{Namespace: s.Object.Namespace, Suffix: s.Suffix}
	if s.Exact() {
		v.Object = inventory.Name(s.Object)
	}
	var digest history.History
	if s.History != nil {
		var err error
		digest, err = history.DecodeDigest(*s.History)
		if err != nil {
			v.Problem = fmt.Sprintf("secret %s: %v", s.History.Name, err)
		}
	}
	h := digest.WithJobs(s.Jobs)
	summary := history.Summarize(h.Runs)
	v.Last, v.Check, v.WaitsFor = viewRun(summary.Last), viewRun(summary.Check), summary.Waits
	if len(s.Chunks) == 0 && !h.Destroyed.IsZero() {
		v.Destroyed, v.Check, v.WaitsFor = h.Destroyed, nil, ""
	}
	return v
}

func (a *app) statusTable(out *output, views []statusView, all bool) error {
	heading := []string{"OBJECT", "OPERATION", "OUTCOME", "AGE", "WHO", "DRIFT", "WAITS FOR"}
	if all {
		heading = append([]string{"NAMESPACE"}, heading...)
	}
	var rows [][]string
	for _, v := range views {
		row := v.row(a.now())
		if all {
			row = append([]string{v.Namespace}, row...)
		}
		rows = append(rows, row)
		if v.Problem != "" {
			fmt.Fprintln(a.streams.ErrOut, "warning:", table.Printable(v.Problem))
		}
	}
	return a.list(out, heading, rows, "No stacks: nothing here has a state, a history or a Job.")
}

func (v statusView) row(now time.Time) []string {
	name := cmp.Or(v.Object, "--suffix "+v.Suffix)
	if v.Last == nil {
		return []string{name, "", "no run is recorded", "", "", "", ""}
	}
	age := func(r *runView) string {
		if r.Finished.IsZero() {
			return duration.HumanDuration(now.Sub(r.Started))
		}
		return duration.HumanDuration(now.Sub(r.Finished))
	}
	drift := ""
	switch {
	case v.Check == nil:
	case v.Check.Drift == nil:
		drift = "unknown"
	case v.Check.Drift.Detected:
		drift = "found " + age(v.Check) + " ago"
	default:
		drift = "none " + age(v.Check) + " ago"
	}
	return []string{name, v.Last.operation(), v.Last.outcome(), age(v.Last), v.Last.Who, drift, string(v.WaitsFor)}
}
