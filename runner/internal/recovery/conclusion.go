package recovery

import (
	"cmp"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/tfstate"
)

// conclude gives each attempt its last outcome, once no further plan follows.
func (w *worklist) conclude() {
	accepted := w.unmatchedReceipts()
	for _, a := range w.attempts {
		a.become(w.lastOutcome(a, accepted[a]))
	}
	questions := w.resources(func(a *attempt) bool { return a.is(asked) && !a.inState() })
	for _, a := range w.attempts {
		if a.is(unknown) && a.unseen && !a.searched() && w.dependsOn(a.address, questions) {
			a.become(outcome{kind: unknown, deferred: true})
		}
	}
}

// askAboutUnsearched asks a person about each interrupted create that could not be searched for because its provider
// has for_each. The search has to name one instance of that provider, and nothing says which.
func (w *worklist) askAboutUnsearched() {
	for _, a := range w.attempts {
		if a.is(unknown) && a.answer.NoProviderKey && a.wasSeenCutOff() {
			a.askToChoose("the run cannot look for it, because its provider has for_each, and the state does not say which instance it uses")
		}
	}
}

// lastOutcome returns the final outcome of an attempt, whose kind is never [sought] or [offered]. The argument accepted
// is a receipt that probably belongs to the attempt, or nil. A receipt shows that the cloud has made an object, so it
// leads to a question even if the search has found no object.
func (w *worklist) lastOutcome(a *attempt, accepted *receipt) outcome {
	ambiguity, choices := w.ambiguity(a)
	switch {
	case a.keepsStoredObject():
		return outcome{kind: madeAgain}
	case a.is(imported) && a.outcome.object.undeletable != "":
		return askAboutUndeletable(a.outcome.object)
	case a.is(madeAgain), a.outcome.cause == secretLost, accepted == nil && !a.open():
		return a.outcome
	case accepted != nil && ambiguity != "":
		return outcome{kind: asked, cause: unproven, why: ambiguity, candidates: choices}
	case a.outcome.cause == unproven:
		return a.outcome
	case a.inFlight() && accepted == nil && !w.unfinished:
		return outcome{kind: unknown}
	case a.open() && a.refusal == "":
		return question(postponed, w.whyNotImported(a, accepted))
	}
	return question(unimportable, w.whyNotImported(a, accepted))
}

func (w *worklist) whyNotImported(a *attempt, accepted *receipt) string {
	setting := w.lostSetting(a)
	switch {
	case w.unfinished && a.open() && w.importsOneByOne:
		return "this Terraform imports only one instance of a resource in each plan, which 1.16.1 mends: upgrade, or run again"
	case w.unfinished && a.open():
		return "this run has not reached it: run again"
	case setting != nil && setting.entry.StateOnly():
		return "its provider is configured from " + setting.address + ", which was lost with the state: make that again with an apply that has only it as --target"
	case setting != nil:
		return "its provider is configured from " + setting.address + ", which has to be recovered first"
	case accepted != nil && len(accepted.Identifiers) == 0:
		return "the cloud has accepted a create of this type, and the provider's log does not name the object"
	case accepted != nil:
		return "the cloud has accepted the create of " + accepted.String() + ", but " + cmp.Or(a.refusal, "it could not be imported")
	}
	return cmp.Or(a.refusal, "it was not tried, because it depends on a resource that is not recovered yet")
}

// withoutReplaced takes the state from before the imports, and removes each deleted object whose replacement has been
// imported since. The replacement may have the same ID as the deleted object. If that ID stayed in the state, [triage]
// would think that the replacement had been saved all along.
func (w *worklist) withoutReplaced(state tfstate.File) tfstate.File {
	state.Instances = maps.Clone(state.Instances)
	for _, a := range w.attempts {
		if a.deletesFirst() && a.inState() {
			delete(state.Instances, a.address)
		}
	}
	return state
}

// withOutcomes copies the worklist's outcomes to the findings. It drops the findings whose creates have left nothing to
// report or to keep in the journal.
func (w *worklist) withOutcomes(found []finding) []finding {
	for i, f := range found {
		if a := w.attemptOf(f); a != nil {
			found[i].become(a.outcome)
		}
		for _, s := range w.stopped {
			if f.awaitsUntaint() && s.run == f.run && s.address == f.address {
				found[i].become(s.outcome)
			}
		}
		for _, u := range w.unprovisioned {
			if f.awaitsTaint() && u.run == f.run && u.address == f.address {
				found[i].become(u.outcome)
			}
		}
	}
	return slices.DeleteFunc(found, func(f finding) bool { return f.fate() == "" && !f.awaitsSuccess() })
}
