package next

import (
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

// lockedReleases returns those that were locked when a run last looked.
func (f Facts) lockedReleases() []cause.Object {
	if f.wasPlannedSince() {
		return locksIn(f.Plan)
	}
	return locksIn(f.Latest())
}

// isUpgradeAbandoned reports whether somebody has turned away from the pending revision, which may well be faulty.
// Every plan updates a pending release, so a plan counts only if it may have another root than the stopped run.
func (f Facts) isUpgradeAbandoned() bool {
	wasCancelled := f.AfterCancel || f.isCancelled(f.repeated())
	helmRefusedNewerPlan := f.Latest().Outcome == string(launch.Failed) && f.stop().NeedsPlan
	return wasCancelled || helmRefusedNewerPlan || (f.wasPlannedSince() && !f.hasSameRoot(f.Plan))
}

func (f Facts) hasSameRoot(plan *history.Run) bool {
	return f.commit(plan) != "" && f.commit(plan) == f.commit(f.Run) && !plan.LocalChanges && !f.Run.LocalChanges
}

// goesBack reports whether the way on begins with a rollback to the last deployed revision.
func (f Facts) goesBack() bool { return len(f.lockedReleases()) > 0 && f.isUpgradeAbandoned() }

// hasGoneBack reports whether a lock has been released since, after its upgrade was abandoned.
func (f Facts) hasGoneBack() bool {
	return len(locksIn(f.Latest())) > 0 && len(f.lockedReleases()) == 0 && f.isUpgradeAbandoned()
}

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
