package next

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const planAnew = "Plan again; the doctor then prints the command that approves that plan:"

// planAgain returns the advice to make a new plan, with the flags of the stopped run.
func (f Facts) planAgain(w Words) (parts []Part) {
	command := f.command(f.repeated()).Plan()
	if command.Value("replace") != "" {
		parts = append(parts, say("Leave out each --replace whose object has been replaced."))
	}
	if f.isPlain() {
		return append(parts, f.planInJob())
	}
	command = command.Replacing(f.toReplace()...)
	return append(parts, w.launch(planAnew, command))
}

// toReplace returns the addresses of the resources that still have an old secret, and can get the new one only by being
// replaced.
func (f Facts) toReplace() (addresses []string) {
	for _, o := range f.objects(cause.StaleSecret) {
		addresses = append(addresses, o.Address)
	}
	return addresses
}

// newerPlan returns the run with the newest plan that a person could approve in place of the stopped run's plan, or
// nil.
func (f Facts) newerPlan() *history.Run {
	// While a release is locked, Helm would refuse to apply any plan. The rollback that unlocks the release then
	// invalidates the plan.
	if len(f.lockedReleases()) > 0 {
		return nil
	}
	refused := f.Retry
	leavesPlanAsItIs := len(f.objects(cause.Deleting)) == len(f.stop().Objects)
	if refused == nil || refused.Outcome != string(launch.PlanChanged) || !leavesPlanAsItIs || !f.isApprovable(refused) {
		refused = nil
	}
	switch {
	case f.Plan == nil || !f.isApprovable(f.Plan) || !f.isAboutTheSame(f.Plan):
		return refused
	case refused != nil && refused.Started.After(f.Plan.Started):
		return refused
	}
	return f.Plan
}

func (f Facts) isApprovable(r *history.Run) bool {
	job, hasJob := f.Jobs[r.UID] // without its Job, nobody can read the plan's diff
	if !hasJob || job.lacksDiff || r.Plan == nil || r.Plan.Hash == "" || (r.Refused() && r.Plan.Empty()) {
		return false
	}
	if len(locksIn(r)) > 0 {
		return false
	}
	wasTried := r.Plan.Hash == f.approved(f.Latest()) || r.Plan.Hash == f.approved(f.Run)
	if wasTried || f.Approvals == nil {
		return !wasTried
	}
	_, ended := f.Approvals.Ended(r.Plan.Hash)
	return !ended
}

// isAboutTheSame reports whether a later plan can take the place of the stopped run. It must have the same scope, and
// must replace each resource of [Facts.toReplace].
func (f Facts) isAboutTheSame(plan *history.Run) bool {
	scope := cmp.Or(f.Jobs[plan.UID].Scope, &naming.Scope{})
	isLeftOut := func(at string) bool { return !slices.Contains(scope.Replace, at) }
	switch {
	// A hash of captf launch is not valid in a user's own Job, or the reverse, because they use different keys.
	case !f.hasSameScope(plan), f.isPlain() != (plan.Plain != nil):
		return false
	// A Helm rollback invalidates a plan, so only a plan from after the stopped run can count.
	case len(f.objects(cause.HelmPending)) > 0:
		return f.wasPlannedSince()
	}
	return !slices.ContainsFunc(f.toReplace(), isLeftOut)
}

func (f Facts) hasSameScope(plan *history.Run) bool {
	scope := cmp.Or(f.Jobs[plan.UID].Scope, &naming.Scope{})
	return scope.Destroy == (f.Run.Op == naming.Destroy) && plan.Targets == f.Run.Targets
}

// offer returns the advice to read the plan of the run in the parameter newer, and the command that approves that plan.
// The person has to read it first, because anybody may have made that plan, from any branch.
func (f Facts) offer(w Words, newer *history.Run, role Role) []Part {
	hash := newer.Plan.Hash
	look := say("Read the plan that the retry has made ("+newer.Plan.Summary()+"):", w.command("plan show", "--hash", shell.Quote(hash))).as(Look)
	if role == Choice {
		look.Text = "Or read the plan that the retry has made (" + newer.Plan.Summary() + "):"
	}
	if newer.Op == naming.Plan {
		look.Text = "A newer plan" + f.origin(newer) + " waits, with " + newer.Plan.Summary() + ". It may be that of an unmerged change, so read it first:"
	}
	command := f.command(newer).CarryingOut(f.command(f.repeated())).Approving(hash)
	text := "To approve it"
	if role == Choice {
		look.Role = Choice
		text = "To approve that plan instead"
	}
	if f.commit(newer) != "" {
		text += ", at its commit"
	}
	if newer.Plain != nil {
		return []Part{look, f.approveInJob(text, newer).as(role)}
	}
	if command.Value("guard-deletes") == "true" && newer.Plan.Delete+newer.Plan.Replace > 0 {
		command = command.Without("guard-deletes")
		role = Choice // only a person may decide to drop --guard-deletes, so this command is never marked as needed
		text += ", and without --guard-deletes, which would refuse what it deletes"
	}
	return []Part{look, w.launch(text+":", command).as(role)}
}
