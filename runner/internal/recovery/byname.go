package recovery

import (
	"context"
	"slices"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
)

// With --adopt-by-name, the owner of a root says that nobody else makes objects with its names. That stands in for a new
// parent. The object may still be an old one that is in use, so it is never replaced, and never counts as new.

// restsOnName reports whether only its name can speak for the object of a create in flight. Helm has rules of its own.
func (a *attempt) restsOnName(o object.Attributes) bool {
	return a.mayAdoptByName && !a.entry.Failed && a.kind() != provider.HelmType && len(a.inside(o)) == 0
}

// whyNotByName is [attempt.whyUnproven] for such an object.
func (a *attempt) whyNotByName(imported object.Change) string {
	switch {
	case !a.planned.HasName(imported.Before):
		return noProof
	case a.hasRivals:
		return "it is not the only object that may have the planned name"
	case !a.sameInputs:
		return "the root or its variables have changed since, so its name proves nothing"
	case provider.IsTypedKubernetes(a.kind()):
		// The flag must not depend on the clocks of the node and the API server, so only a far older object is refused.
		if a.isFarOlderThanRun(a.metadata) {
			return "it is over ten minutes older than the killed run"
		}
		return a.whyUnprovenInNamespace(imported)
	}
	return a.untimely(a.created(imported.Before))
}

// whyReplaced says why an apply would replace an imported object that may be in use, or nothing. That is an object that
// was taken by its name, its tags or its age, or that somebody may have finished by hand. forced has the addresses of --replace.
func (a *attempt) whyReplaced(imported object.Change, status provider.Status, forced []string) string {
	if !a.byName && !a.mayBeTwin && !a.mayBeFinishedByHand(imported.Before) {
		return ""
	}
	why := a.defect(imported, status)
	isReplaced := imported.Actions.Replace() && !imported.IsSpared()
	if why == "" && (isReplaced || slices.Contains(forced, a.address)) {
		why = "of replace_triggered_by or --replace"
	}
	switch {
	case why == "":
		return ""
	case a.mayBeTwin:
		return "it may be an identical object of somebody else, and " + acceptingReplaces + ", because " + why
	}
	return "only its name fits, and an apply would replace it, because " + why
}

// announceAdopted warns of the imports that rest on tags, an age or a name, and makes those by name count as a person's answers.
// It comes before they enter the journal.
func (r *Recovery) announceAdopted(ctx context.Context, in acceptedImports) error {
	var answers journal.Run
	for _, a := range in.attempts {
		if a.mayBeTwin {
			r.Steps.Console.Warn("this resource is imported because it has the planned tags or values, and was made during its interrupted create; "+
				"if another run made an identical object at that time, this is that object",
				"resource", a.address, "id", a.offer.ImportID)
		}
		if a.byName {
			r.Steps.Console.Warn("this resource is imported only because it has the planned name, so it may be older than the killed run; the apply gives it the root's values",
				"resource", a.address, "id", a.offer.ImportID)
			r.worklist.named[namedImport{a.run, a.address, a.offer.ImportID}] = true // it is no late answer
			answers.Entries = append(answers.Entries, journal.Entry{Address: a.address, ImportID: a.offer.ImportID})
		}
	}
	if len(answers.Entries) == 0 {
		return nil
	}
	// The killed apply may have had an approval, which must not cover changes to these objects.
	return r.Resumption.Recovering(ctx, journal.Journal{Runs: []journal.Run{answers}}, nil)
}
