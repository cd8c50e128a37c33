package next

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/launch"
)

// locksIn returns the Helm releases that a run has found locked by a pending revision, whether or not that has stopped
// the run.
func locksIn(r *history.Run) []cause.Object {
	for _, recorded := range []*cause.Stop{r.Cause, r.Obstacles} {
		if locks := ofKinds(recorded, cause.HelmPending); len(locks) > 0 {
			return locks
		}
	}
	return nil
}

// wasPlannedSince reports whether a plan with the same scope has started after the latest stopped run.
func (f Facts) wasPlannedSince() bool {
	return f.Plan != nil && f.Plan.Started.After(f.Latest().Started) && f.hasSameScope(f.Plan)
}

// lastLook returns the run with the newest information about the Helm releases: a later plan if there is one, and
// otherwise the latest stopped run.
func (f Facts) lastLook() *history.Run {
	if f.wasPlannedSince() {
		return f.Plan
	}
	return f.Latest()
}

func (f Facts) lockedReleases() []cause.Object { return locksIn(f.lastLook()) }

// isUpgradeAbandoned reports whether the user seems to have given up the interrupted Helm upgrade, by cancelling it or
// by planning other values since. Its pending revision may then be faulty, and should not be completed.
func (f Facts) isUpgradeAbandoned() bool {
	upgrade := cmp.Or(f.CutOff, f.Run)
	helmRefusedNewerPlan := f.Latest().Outcome == string(launch.Failed) && f.stop().NeedsPlan
	// The runner can compare a release's values only if both runs had an approved plan. Otherwise, take another commit
	// as the sign of a change.
	isCompared := f.approved(upgrade) != "" && f.approved(f.Latest()) != ""
	then, now := f.commit(upgrade), f.commit(f.lastLook())
	hasOtherCommit := then != "" && now != "" && then != now
	return f.isCancelled(upgrade) || f.Superseded || helmRefusedNewerPlan || (hasOtherCommit && !isCompared)
}

// goesBack reports whether the advice is to first roll a locked Helm release back to its last deployed revision.
func (f Facts) goesBack() bool { return len(f.lockedReleases()) > 0 && f.isUpgradeAbandoned() }

// unlockReleases returns the advice for releasing Helm's locks.
func (f Facts) unlockReleases() (parts []Part) {
	for _, step := range f.helmSteps() {
		part := advise(step.Text, step.Command)
		if step.OnlyReads {
			part.Role = Look
		}
		parts = append(parts, part)
	}
	return parts
}

func (f Facts) helmSteps() (steps []advice.HelmStep) {
	locked := f.lockedReleases()
	stoppedBy := f.objects(cause.HelmPending)
	repeatMayUnlock := len(stoppedBy) == 0 && f.whyNewPlan() == ""
	for _, o := range locked {
		switch {
		case f.goesBack():
			steps = append(steps, advice.HelmBack(o)...)
		case !repeatMayUnlock:
			steps = append(steps, advice.HelmForward(o)...)
		}
	}
	// A release that has stopped the run may have no lock in a later plan. It may have been rolled back, or the plan's
	// runner was too old to record locks. Suggest only to read its Helm history, because a second rollback would
	// invalidate that plan.
	for _, o := range stoppedBy {
		if !slices.ContainsFunc(locked, func(l cause.Object) bool { return l.Address == o.Address }) {
			steps = append(steps, advice.HelmHistory("Helm refuses the next upgrade if "+o.Address+" is still pending", o.Release))
		}
	}
	return steps
}
