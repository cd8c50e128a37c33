package follow

import (
	"cmp"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Report says how a launch has ended, for the table of a command with several stacks.
type Report struct {
	// Job is the launch's last Job, if it has one.
	Job string
	// Detail has the counts of a run, or else the reason of its failure.
	Detail string
	// Hash approves the plan that the launch has made.
	Hash string
	// HasChanges is true for a plan that is not empty. HasDiff is true if the Job has stored a diff.
	HasChanges, HasDiff bool
	// ChangesOutputs is true if a plan would change an output, or if an apply may have changed one.
	ChangesOutputs bool
	// IsDeclined is true if the person has not said yes.
	IsDeclined bool
	// Next is the command to go on with. It is empty if that is the same command again, or if none is needed.
	Next string
}

// noteReport notes the end of a run in f.report.
func (f *follower) noteReport(run launch.Run) {
	o, r := run.Outcome, &f.report
	res := cmp.Or(o.Result, &result.Result{})
	plan := cmp.Or(res.Plan, &result.Plan{})
	r.IsDeclined = res.Declined()
	r.HasDiff = plan.Review != "" || res.Drift != nil && res.Drift.Review != ""
	switch {
	case r.IsDeclined:
	case o.Verdict != launch.Succeeded:
		r.Detail = cmp.Or(o.Reason, string(o.Verdict))
		if o.Verdict == launch.Blocked || o.Verdict == launch.PlanChanged {
			r.Next = cmp.Or(r.Next, f.planCommand())
		}
	case run.Op == naming.Plan && res.Plan != nil:
		r.Detail, r.Hash, r.HasChanges, r.ChangesOutputs = plan.Summary(), plan.Hash, !plan.Empty(), plan.OutputChanges > 0
		r.Next = f.afterPlan(run)
	default:
		r.Detail = strings.TrimPrefix(strings.TrimPrefix(display.Did(o.Result), ": "), ", and ")
		// The counts are incomplete if an interrupted Job has done a part of this apply.
		isCounted := res.Changes != nil && plan.RestOf == "" && !f.isRetried
		r.ChangesOutputs = run.Op == naming.Apply && (!isCounted || res.Changes.OutputChanges > 0)
	}
}

// afterPlan returns the command that follows a successful plan, or "" if the plan is provisional.
func (f *follower) afterPlan(run launch.Run) string {
	res := run.Outcome.Result
	switch {
	case res.AwaitsRecovery():
		return relaunch.Command{Op: naming.Recover}.Line(f.Screen.Captf(), f.Screen.Target(f.id))
	case res.Plan.Hash == "":
		return ""
	}
	plan := relaunch.Of(run, f.request.Command()).Without("note")
	return plan.CarryingOut(relaunch.Command{Op: naming.Apply}).Approving(res.Plan.Hash).Line(f.Screen.Captf(), f.Screen.Target(f.id))
}
