package wait

import (
	"cmp"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/recovery/graph"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
)

// openStep is a change that was not seen to succeed. It counts as done only on evidence.
type openStep struct {
	resume.Step
	address string
	run     runKind
	isRetry bool // the run has the inputs of the apply that has begun the update

	// These are what the last look has shown.
	change   object.Change
	status   provider.Status
	healthy  bool // the cloud calls the object ready, even if that says nothing about its update
	reliedOn bool
	missing  *provider.LaterStep // nil unless it may be missing
}

func (s *openStep) kind() string { return address.Type(s.address) }

// needsLook reports whether a plan can tell anything about the step that the run's own plan does not.
func (s *openStep) needsLook() bool {
	wait, isWorkload := provider.WaitOf(s.kind())
	switch {
	case journal.Entry{Address: s.address}.StateOnly():
		return false
	case s.Action == plan.Delete:
		return true
	case isWorkload:
		return s.Action == plan.Create || wait.InUpdates
	case s.Action == plan.Create: // the journal has it
		return false
	}
	mayLackEvidence := s.run == resumedApply && s.Stage != approval.Waiting && provider.UpdateMayLast(s.kind())
	return mayLackEvidence || provider.HasStatus(s.kind())
}

// updatesObject reports whether the step is an update, and the last look has shown an object that the plan keeps.
func (s *openStep) updatesObject() bool {
	return s.Action == plan.Update && (s.change.Actions.NoOp() || s.change.Actions.Update())
}

// statusOfUpdate returns the status of the updated object, as far as the run has to wait for it.
func (s *openStep) statusOfUpdate(log *provider.Log, now time.Time) provider.Status {
	mayBeTheFix := provider.RollsOut(s.kind()) && s.Stage == approval.Waiting && !s.change.Actions.NoOp()
	switch {
	case mayBeTheFix:
		return provider.Status{}
	case provider.WaitsForNothing(s.kind(), s.change.After):
		return provider.Status{Phase: provider.Ready}
	}
	var began time.Time // long ago, for an update that has ended by itself
	if s.Stage.WasCutOff() {
		began = time.Unix(s.Began, 0)
	}
	return log.Awaited(s.kind(), s.change.Before, s.change.After).OfUpdate(s.kind(), now.Sub(began))
}

// mayBeGoing reports whether the object of a delete is still there, and nothing shows that the cloud is not deleting
// it. The delete of an object with an identity needs no wait, because the approval covers sending it again.
func (s *openStep) mayBeGoing(log *provider.Log) bool {
	old := s.change.Deposed
	if old == nil && (s.change.Actions.Delete() || s.change.Actions.Replace()) {
		old = s.change.Before
	}
	isStaying := log.Status(s.kind(), old).Phase == provider.Ready || provider.IsNotBeingDeleted(s.kind(), old)
	return len(old) > 0 && provider.Identity(s.kind(), old) == "" && !isStaying
}

// isReliedOn reports whether a plan with changes at these addresses needs the update to have ended. A plan that
// changes the object or one of its dependencies usually does not, because that may be the fix.
func (s *openStep) isReliedOn(changed []string, dependencies graph.Graph) bool {
	isDependent := func(at string) bool {
		return slices.Contains(dependencies.Dependencies(at), address.WithoutKeys(s.address))
	}
	isDependency := func(at string) bool {
		return slices.Contains(dependencies.Dependencies(s.address), address.WithoutKeys(at))
	}
	isBusy := s.status.Phase == provider.Busy
	mayBeStuck := isBusy && provider.RollsOut(s.kind())
	switch {
	case len(changed) == 0: // its success would say that all is done
		return true
	case s.missing != nil && !mayBeStuck: // no plan is the fix for that
		return true
	case s.isRetry && !slices.Contains(changed, s.address): // it brings no fix, and the undisturbed apply would have waited
		return true
	case slices.ContainsFunc(changed, isDependency):
		return false
	case slices.Contains(changed, s.address):
		return isBusy && provider.RefusesSecondUpdate(s.kind())
	}
	return s.status.Phase == provider.Failed || slices.ContainsFunc(changed, isDependent)
}

func (s *openStep) facts() facts {
	return facts{
		run:        s.run,
		stage:      s.Stage,
		status:     s.status,
		planned:    !s.change.Actions.NoOp(),
		reliedOn:   s.reliedOn,
		asksToWait: s.waitArgument() != "",
		lacksStep:  s.missing != nil,
	}
}

func (s *openStep) isSeenReady() bool { return s.healthy || s.status.Phase == provider.Ready }

func (s *openStep) stopsRun() bool { return s.updatesObject() && decide(s.facts()) == stop }

// waitArgument is empty for a workload, because the run takes that wait up itself.
func (s *openStep) waitArgument() string {
	if _, isWorkload := provider.WaitOf(s.kind()); isWorkload {
		return ""
	}
	return provider.WaitArgument(s.kind(), s.change.After)
}

// why says what is wrong with an update that a run warns of, or stops for.
func (s *openStep) why() string {
	switch {
	case s.missing != nil && s.status.Phase == provider.Failed:
		return s.status.Text + ", and " + s.missing.Advice
	case s.missing != nil:
		return s.missing.Advice
	}
	why := cmp.Or(s.status.Text, "the plan no longer shows its update, and no status says that the update has ended")
	if argument := s.waitArgument(); argument != "" {
		why += ", although it has " + argument
	}
	return why
}

// doubt returns why the update has to stay on record, or "" if nothing speaks against it.
func (s *openStep) doubt() approval.Doubt {
	switch {
	case decide(s.facts()) == goOn:
		return ""
	case s.missing != nil && !s.missing.ShowsInStatus():
		return approval.Unchecked
	case s.missing != nil, s.status.Phase == provider.Busy, s.status.Phase == provider.Failed, s.stopsRun():
		return approval.Unready
	}
	return ""
}
