package wait

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/approving/resume"
	"github.com/captf/captf-runner/runner/internal/recovery/graph"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
)

// openStep is a change of an approved apply that was not seen to succeed. It counts as done only on evidence.
type openStep struct {
	resume.Step
	address string
	resumed bool // it belongs to the plan that this run resumes

	// change and status are what the last look has shown.
	change object.Change
	status provider.Status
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
	mayLackEvidence := s.resumed && s.Stage != approval.Waiting && provider.UpdateMayLast(s.kind())
	return mayLackEvidence || provider.HasStatus(s.kind())
}

// statusOfUpdate returns the status of the updated object, as far as the run has to wait for it.
func (s *openStep) statusOfUpdate(log *provider.Log) provider.Status {
	mayBeTheFix := provider.RollsOut(s.kind()) && s.Stage == approval.Waiting && !s.change.Actions.NoOp()
	if len(s.change.Before) == 0 || mayBeTheFix {
		return provider.Status{}
	}
	return log.Awaited(s.kind(), s.change.Before, s.change.After)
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

// holdsUp reports whether a new plan with changes at these addresses has to wait for the update. It has to if it
// changes a dependent. It must not if it changes the object or a dependency, because that may be the fix.
func (s *openStep) holdsUp(changed []string, dependencies graph.Graph) bool {
	isDependent := func(at string) bool {
		return slices.Contains(dependencies.Dependencies(at), address.WithoutKeys(s.address))
	}
	mayBeFix := func(at string) bool {
		return at == s.address || slices.Contains(dependencies.Dependencies(s.address), address.WithoutKeys(at))
	}
	return slices.ContainsFunc(changed, isDependent) && !slices.ContainsFunc(changed, mayBeFix)
}

// doubt says why an update may not have succeeded although the wait is over, or nothing. stops is true if the
// resource has asked to wait, and no later step would. A new plan stops only if the cloud reports a failure.
func (s *openStep) doubt() (why string, stops bool) {
	_, isWorkload := provider.WaitOf(s.kind())
	wasSeenToBegin := s.Action == plan.Update && s.Stage != approval.Waiting
	if !wasSeenToBegin || isWorkload || s.status.Phase == provider.Ready {
		return "", false
	}
	needsEvidence := s.change.Actions.NoOp() && !provider.IsPlainManifest(s.kind(), s.change.After)
	if !needsEvidence || (!s.resumed && s.status.Phase != provider.Failed) {
		return s.status.Text, false
	}
	why = cmp.Or(s.status.Text, "the plan no longer shows its update, and no status says that the update has ended")
	argument := provider.WaitArgument(s.change.After)
	if argument == "" {
		return why, false
	}
	return why + ", although it has " + argument, true
}
