package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/next"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
)

// statusView is one row of captf status.
type statusView struct {
	Object    string `json:"object"` // the stack's full name; empty if the labels do not give it
	Namespace string `json:"namespace"`
	Suffix    string `json:"suffix"`
	// Unlisted is true for a stack that the stack file lacks, in the status of that file.
	Unlisted bool `json:"unlisted,omitempty"`
	// Destroyed is when the state was deleted, if there is no new one.
	Destroyed time.Time    `json:"destroyed,omitzero"`
	Last      *runView     `json:"last"`       // nil if no run is known
	Check     *runView     `json:"driftCheck"` // the last drift check; nil if there was none since the last apply
	WaitsFor  history.Wait `json:"waitsFor,omitempty"`
	// Unfinished is an apply that has begun to change resources but has not succeeded. Applied is the last apply that
	// has succeeded.
	Unfinished *runView `json:"unfinished,omitempty"`
	Applied    *runView `json:"applied,omitempty"`
	// Hotfix is an apply with targets that has succeeded since. It has the command in place of Applied.
	Hotfix *runView `json:"hotfix,omitempty"`
	// Repeated has the earlier apply whose inputs the last one has taken with --recorded. Only the status of one stack
	// has it.
	Repeated []*runView `json:"repeated,omitempty"`
	// Approve is the command that carries out the plan that waits.
	Approve string `json:"approve,omitempty"`
	// Next is the command that makes the plan which the stack waits for.
	Next string `json:"next,omitempty"`
	// InDoubt has the resources whose updates were interrupted, and that a person has to check.
	InDoubt []string `json:"updatesInDoubt,omitempty"`
	// Problem says why the history cannot be read. The other fields then go by the Jobs alone.
	Problem string `json:"problem,omitempty"`

	object        naming.Object
	planIsTooLong bool // Approve is empty, because the command of the plan was not kept
}

func (a *app) newStatusCommand() *cobra.Command {
	all, out := false, &output{}
	c := &cobra.Command{
		Use: "status [STACK]", Short: "List the stacks with their last run, their drift, and what waits for a person",
		Annotations: stackfile.Reads.Annotations(),
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) > 1:
				return cmdline.Usagef("want at most one STACK, got %d arguments", len(args))
			case len(args) == 1 && all:
				return cmdline.Usagef("want STACK or --all-namespaces, got both")
			}
			return nil
		},
		ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 && !all && !c.Flags().Changed(clientcmd.FlagNamespace) {
				if file, err := a.readStackFile(a.stackFile); err != nil {
					return err
				} else if file != nil {
					return a.statusOfFile(c.Context(), file, out)
				}
			}
			var wrapped [][]string
			views, err := listIn(c.Context(), a, all, func(cl *cluster) ([]statusView, error) {
				if len(args) == 1 {
					return cl.statusOfOne(c.Context(), args[0])
				}
				views, err := cl.status(c.Context())
				if err != nil {
					return nil, err
				}
				listed := map[string]bool{}
				for _, v := range views {
					listed[v.Namespace+"/"+v.Suffix] = true
				}
				// This comes first, because the note about the remaining states advises commands that show no question.
				wrapped, err = a.wrappedRows(c.Context(), cl, out, listed)
				isListed := func(namespace, suffix string) bool { return listed[namespace+"/"+suffix] }
				return views, cmp.Or(err, a.noteBareStates(c.Context(), cl, isListed))
			})
			if err != nil {
				return err
			}
			return a.print(out, views, func() error {
				if len(args) == 1 && !out.noHeaders {
					return cmp.Or(a.statusTable(out, views, all), a.printCommands(views[0]))
				}
				if len(wrapped) == 0 {
					return a.statusTable(out, views, all)
				}
				if len(views) > 0 {
					err = a.statusTable(out, views, all)
					fmt.Fprintln(a.streams.Out)
				}
				return cmp.Or(err, a.list(out, []string{"STATE UNDER WRAP", "STATUS", "NEXT"}, wrapped, ""))
			})
		},
	}
	c.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the stacks of all namespaces")
	out.listFlags(c)
	return c
}

// status returns the rows for all stacks of the namespace. That takes three list requests, and a fourth if a run may be
// waiting for an approval. A stack needs further requests only if its Job is running or has ended unrecorded, if its
// apply or destroy has stopped, if a run could not save its state, or if it has an interrupted update.
func (cl *cluster) status(ctx context.Context) ([]statusView, error) {
	stacks, err := cl.inventory().Stacks(ctx)
	if err != nil {
		return nil, err
	}
	return cl.statusOf(ctx, stacks...)
}

func (cl *cluster) statusOfOne(ctx context.Context, arg string) ([]statusView, error) {
	target, err := inventory.ParseTarget(arg)
	if err != nil {
		return nil, err
	}
	stack, err := cl.inventory().FindStack(ctx, target)
	if err != nil {
		return nil, err
	}
	cl.typed = arg
	views, err := cl.statusOf(ctx, stack)
	if err != nil {
		return nil, err
	}
	v := &views[0]
	if v.Applied == nil || stack.History == nil {
		return views, nil
	}
	past, err := cl.wholeHistory(ctx, *stack.History)
	cl.addCommands(stack, v, past.WithJobs(stack.Jobs).Runs)
	return views, err
}

func (cl *cluster) statusOf(ctx context.Context, stacks ...*inventory.Stack) ([]statusView, error) {
	views := []statusView{}
	for _, s := range stacks {
		judged, err := cl.judgeUnrecorded(ctx, s)
		if err != nil {
			return nil, err
		}
		st, err := cl.standingOf(ctx, s, judged)
		if err != nil {
			return nil, err
		}
		v := viewStatus(s, st)
		cl.addCommands(s, &v, nil)
		if st.Waits == history.Approval && st.Cause != nil && st.Cause.Plan != nil {
			v.Approve = cl.approving(s, *st.Cause, st.Cause.Plan.Hash)
			v.planIsTooLong = st.Cause.Op == naming.Plan && st.Cause.HasLongCommand()
		}
		if st.stopped != nil && st.Waits == history.Plan && st.stopped.Latest().NeedsReview() {
			v.Next = st.stopped.Step(next.Words{Captf: cl.captf, Stack: cl.target(s)}).Line()
		}
		views = append(views, v)
	}
	if err := cl.addDoubts(ctx, views); err != nil {
		return nil, err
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

// addDoubts sets InDoubt in the views. It reads a stack's record of approvals only if a label says that the record has
// interrupted updates.
func (cl *cluster) addDoubts(ctx context.Context, views []statusView) error {
	marked, err := cl.inventory().Secrets(ctx, approval.CutOffLabel)
	if err != nil {
		return err
	}
	for _, secret := range marked {
		i := slices.IndexFunc(views, func(v statusView) bool {
			return v.Namespace == secret.Namespace && approval.SecretName(v.Suffix) == secret.Name
		})
		if i < 0 || !views[i].Destroyed.IsZero() {
			continue
		}
		v := &views[i]
		record, err := next.Reader{Client: cl.client, Namespace: v.Namespace, Suffix: v.Suffix}.Approvals(ctx)
		if err != nil {
			v.Problem = cmp.Or(v.Problem, err.Error())
			continue
		}
		v.InDoubt = record.Updates(approval.Update.InDoubt)
	}
	return nil
}

func (v statusView) mayAsk() bool {
	return v.Last != nil && v.Last.Asks && v.Last.Outcome == history.Running && !v.Last.Stopping()
}

func viewStatus(s *inventory.Stack, st standing) statusView {
	v := statusView{
		object: s.Object, Namespace: s.Object.Namespace, Suffix: s.Suffix, Destroyed: st.destroyed, Problem: st.problem, WaitsFor: st.Waits,
		Last: viewRun(st.Last), Check: viewRun(st.Check), Unfinished: viewRun(st.Unfinished), Applied: viewRun(st.Applied),
		Hotfix: viewRun(st.Hotfix),
	}
	for _, err := range st.unread {
		// A user who may only list Secrets cannot read the journal, which is no problem to report.
		if !apierrors.IsForbidden(err) {
			v.Problem = cmp.Or(v.Problem, err.Error())
		}
	}
	if s.Exact() {
		v.Object = inventory.Name(s.Object)
	}
	return v
}

func (a *app) statusTable(out *output, views []statusView, all bool) error {
	heading := []string{"STACK", "OPERATION", "OUTCOME", "AGE", "WHO", "DRIFT", "WAITS FOR"}
	if all {
		heading = append([]string{"NAMESPACE"}, heading...)
	}
	anyUnfinished := slices.ContainsFunc(views, func(v statusView) bool { return v.Unfinished != nil })
	if anyUnfinished {
		heading = append(heading, "UNFINISHED", "LAST APPLIED")
	}
	anyInDoubt := slices.ContainsFunc(views, func(v statusView) bool { return len(v.InDoubt) > 0 })
	if anyInDoubt {
		heading = append(heading, "IN DOUBT")
	}
	var objects []naming.Object
	for _, v := range views {
		objects = append(objects, v.object)
	}
	plainName := inventory.PlainNames(objects)
	var rows [][]string
	for _, v := range views {
		row := v.row(plainName(v.object), a.now())
		if all {
			row = append([]string{v.Namespace}, row...)
		}
		if anyUnfinished {
			row = append(row, v.Unfinished.commitAndAge(a.now()), v.Applied.commitAndAge(a.now()))
		}
		if anyInDoubt {
			row = append(row, next.Some(v.InDoubt))
		}
		rows = append(rows, row)
		if v.Problem != "" {
			a.note("warning: " + v.Problem)
		}
	}
	return a.list(out, heading, rows, "No stacks: none has a state, a history or a Job here.")
}

func (v statusView) row(name string, now time.Time) []string {
	if v.Object == "" {
		name = "--suffix " + v.Suffix
	}
	if v.Unlisted {
		name += " (unlisted)"
	}
	if v.Last == nil {
		return []string{name, "", "no run is recorded", "", "", "", ""}
	}
	drift := ""
	switch {
	case v.Check == nil:
	case v.Check.Drift == nil:
		drift = "unknown"
	case v.Check.Drift.Detected:
		drift = "found " + v.Check.age(now) + " ago"
	default:
		drift = "none " + v.Check.age(now) + " ago"
	}
	outcome := v.Last.outcome()
	if !v.Destroyed.IsZero() && v.Last.Op != naming.Destroy { // for example after captf state forget
		outcome += "; the state is gone"
	}
	return []string{name, v.Last.operation(), outcome, v.Last.age(now), v.Last.Who, drift, string(v.WaitsFor)}
}

func (v *runView) age(now time.Time) string {
	if v.Finished.IsZero() {
		return duration.HumanDuration(now.Sub(v.Started))
	}
	return duration.HumanDuration(now.Sub(v.Finished))
}

// commitAndAge returns a table cell with the run's commit and its age. The cell is empty if v is nil.
func (v *runView) commitAndAge(now time.Time) string {
	if v == nil {
		return ""
	}
	return strings.TrimSpace(v.commit() + " " + v.age(now) + " ago")
}
