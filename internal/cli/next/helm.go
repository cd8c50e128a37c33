package next

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/launch"
)

// locksIn returns the Helm releases that a run has seen locked, whether or not that has stopped it.
func locksIn(r *history.Run) []cause.Object {
	for _, recorded := range []*cause.Stop{r.Cause, r.Obstacles} {
		if locks := ofKinds(recorded, cause.HelmPending); len(locks) > 0 {
			return locks
		}
	}
	return nil
}

// wasPlannedSince reports whether a plan has looked at the same resources after the last stop.
func (f Facts) wasPlannedSince() bool {
	return f.Plan != nil && f.Plan.Started.After(f.Latest().Started) && f.hasSameScope(f.Plan)
}

// lastLook returns the run that has seen the releases last.
func (f Facts) lastLook() *history.Run {
	if f.wasPlannedSince() {
		return f.Plan
	}
	return f.Latest()
}

func (f Facts) lockedReleases() []cause.Object { return locksIn(f.lastLook()) }

// isUpgradeAbandoned reports whether somebody has turned away from the pending revision, which may well be faulty.
func (f Facts) isUpgradeAbandoned() bool {
	upgrade := cmp.Or(f.CutOff, f.Run)
	helmRefusedNewerPlan := f.Latest().Outcome == string(launch.Failed) && f.stop().NeedsPlan
	// Without an approved plan on both sides, no run can compare the values, and only the commits show a change.
	isCompared := f.approved(upgrade) != "" && f.approved(f.Latest()) != ""
	then, now := f.commit(upgrade), f.commit(f.lastLook())
	hasOtherCommit := then != "" && now != "" && then != now
	return f.isCancelled(upgrade) || f.Superseded || helmRefusedNewerPlan || (hasOtherCommit && !isCompared)
}

// goesBack reports whether the way on begins with a rollback to the last deployed revision.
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
	// The plan of an older runner records no lock. A second rollback would make that plan void, so none is offered.
	for _, o := range stoppedBy {
		if !slices.ContainsFunc(locked, func(l cause.Object) bool { return l.Address == o.Address }) {
			steps = append(steps, advice.HelmHistory("Helm refuses the next upgrade if "+o.Address+" is still pending", o.Release))
		}
	}
	return steps
}
