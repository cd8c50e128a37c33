package doctor

import (
	"cmp"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// step is the way on from an incident.
type step struct {
	text    string
	look    []string // the commands to run first, which change nothing
	command string
}

// next returns [Finding.Next].
func (st step) next() string {
	if len(st.look) == 0 {
		return st.command
	}
	return "look first: " + strings.Join(slices.Compact(st.look), ", and ") + "; then: " + st.command
}

func (s Observed) nextStep(in *incident) step {
	again := relaunch.Of(in.Run, in.Command).Approving(in.Record.Approved).After(*in.Outcome)
	if s.Summary.Waits == history.Recovery && s.Summary.Cause.Op == naming.Plan {
		return step{text: hashless(s.Summary.Cause), command: s.command("launch recover")}
	}
	why := s.whyPlanAgain(in)
	if why == "" {
		return s.repeat(in.Run, again)
	}
	plan := s.newPlan(in)
	if plan == nil {
		return step{text: why + ", so plan again", command: s.launchLine(again.Plan())}
	}
	return step{
		text:    why + ", so review the new plan (" + plan.Summary() + "), and approve it",
		look:    []string{s.command("plan show", "--hash", shell.Quote(plan.Hash))},
		command: s.launchLine(again.Approving(plan.Hash)),
	}
}

// repeat is the step that launches a run again.
func (s Observed) repeat(r launch.Run, again relaunch.Command) step {
	o := *r.Outcome
	st := step{text: "launch it again", command: s.launchLine(again)}
	switch {
	case o.Result == nil && o.Untouched: // for example because of its image: the same command would get stuck again
		st.text = "it had not started: find out what stopped it, then launch it again"
		st.look = []string{s.events(r)}
	case o.Verdict == launch.Failed && !cutOff(o) && r.UID != "":
		st.text = "remove the cause, and launch it again"
		st.look = []string{s.afterFailure(r, o)}
	}
	return st
}

// whyPlanAgain says why the same command is not the way on, or is empty.
func (s Observed) whyPlanAgain(in *incident) string {
	cause, ended := in.Record.ApprovalEnded(&s.Approvals)
	hazards := s.hazards(in)
	refusesSameApproval := func(r launch.Run) bool { return refused(r) && s.Details[r.Name].Record.Approved == in.Record.Approved }
	switch {
	case ended:
		return cmp.Or(cause, "a cancel or a later run") + " has ended its approval"
	case in.Outcome.Reason == jobmark.ReasonCancelled:
		return "it was cancelled"
	case slices.ContainsFunc(in.later, refusesSameApproval):
		return "a retry was refused"
	case hazards != nil && hazards.WriteOnly != "":
		return "that changes the plan"
	case in.Record.Approved == "" && in.Scope != nil && len(in.Scope.Replace) > 0:
		return "--replace could replace an object twice"
	}
	return ""
}

// newPlan returns the newest plan since the incident that has its scope, if that plan can be approved.
func (s Observed) newPlan(in *incident) *result.Plan {
	for _, r := range slices.Backward(in.later) {
		if r.Outcome == nil || r.Outcome.Result == nil || r.Outcome.Result.Plan == nil {
			continue
		}
		destroys := r.Op == naming.Destroy || r.Scope != nil && r.Scope.Destroy
		if destroys != (in.Op == naming.Destroy) || s.Details[r.Name].Record.Targets != in.Record.Targets {
			continue
		}
		res := r.Outcome.Result
		isOpen := r.Outcome.Verdict == launch.PlanChanged || r.Op == naming.Plan && r.Outcome.Verdict == launch.Succeeded
		_, ended := s.Approvals.Ended(res.Plan.Hash)
		if !isOpen || ended || res.Plan.Hash == "" || res.AwaitsRecovery() {
			return nil
		}
		return res.Plan
	}
	return nil
}

func (s Observed) launchLine(c relaunch.Command) string {
	return c.Line(s.Captf, s.Name+" -n "+s.Object.Namespace)
}
