package recovery

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/graph"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// worklist has the attempts of a run, and decides in which order they are dealt with. It does no I/O.
type worklist struct {
	attempts  []*attempt
	byAddress map[string]*attempt
	graph     graph.Graph
	receipts  []*receipt
	stopped   []*stoppedCreate
	made      map[string]map[string]string // [attempt.made] of each run that has attempts
	// lost has what killed runs have or may have created and the state lacked, by resource.
	lost       map[string][]finding
	unfinished bool // the rounds were used up
}

// newWorklist returns an attempt for each object to import or to look for. inputs returns the
// [journal.Run.Inputs] that a run would have had with today's root.
func newWorklist(j journal.Journal, found []finding, state tfstate.File, inputs func(run string) string) worklist {
	w := worklist{byAddress: map[string]*attempt{}, lost: map[string][]finding{}, made: map[string]map[string]string{}}
	for _, run := range j.Runs {
		made := recorder.MadeBy(run)
		sameInputs := run.Inputs != "" && run.Inputs == inputs(run.ID)
		for _, f := range found {
			if f.run != run.ID {
				continue
			}
			if f.savedAtStop {
				id, _ := state.Current(f.Address)
				w.stopped = append(w.stopped, &stoppedCreate{finding: f, storedID: id, receipts: receiptsOf(run), sameInputs: sameInputs})
				continue
			}
			_, occupied := state.Current(f.Address)
			stateLacksIt := !occupied || f.importable() || f.Search
			if f.Begun() && stateLacksIt {
				resource := address.WithoutKeys(f.Address)
				w.lost[resource] = append(w.lost[resource], f)
			}
			a := &attempt{finding: f, stage: unsearched, made: made, sameInputs: sameInputs, started: run.Started, tried: map[string]bool{}}
			if f.importable() && cmp.Or(f.ImportID, f.ID) != "" {
				a.stage = offered
				a.offer.ImportID = cmp.Or(f.ImportID, f.ID)
			}
			if f.importable() || f.Search {
				w.attempts = append(w.attempts, a)
				w.byAddress[f.Address] = a
				w.made[run.ID] = made
			}
		}
		if w.made[run.ID] != nil {
			w.receipts = append(w.receipts, receiptsOf(run)...)
		}
	}
	return w
}

func (w *worklist) attemptOf(f finding) *attempt {
	if a := w.byAddress[f.Address]; a != nil && a.run == f.run {
		return a
	}
	return nil
}

// resources returns the resources that have an attempt which matches, without instance keys.
func (w *worklist) resources(match func(*attempt) bool) map[string]bool {
	all := map[string]bool{}
	for _, a := range w.attempts {
		if match(a) {
			all[address.WithoutKeys(a.Address)] = true
		}
	}
	return all
}

// kinds returns the types that have an attempt which matches.
func (w *worklist) kinds(match func(*attempt) bool) map[string]bool {
	all := map[string]bool{}
	for _, a := range w.attempts {
		if match(a) {
			all[a.kind()] = true
		}
	}
	return all
}

func (w *worklist) dependsOn(at string, resources map[string]bool) bool {
	return len(resources) > 0 && slices.ContainsFunc(w.graph.Dependencies(at), func(r string) bool { return resources[r] })
}

// lostSetting returns a resource that the state lacks, and from which the provider of an attempt is
// configured, or nil. Without its settings a provider may talk to another cluster or account.
func (w *worklist) lostSetting(a *attempt) *finding {
	for _, resource := range w.graph.ProviderDependencies(a.Address) {
		for _, f := range w.lost[resource] {
			if own := w.attemptOf(f); own == nil || own.stage != inState {
				return &f
			}
		}
	}
	return nil
}

// offers returns the attempts whose offer the next plan imports.
func (w *worklist) offers() []*attempt {
	return slices.DeleteFunc(slices.Clone(w.attempts), func(a *attempt) bool { return a.stage != offered || w.lostSetting(a) != nil })
}

// toSearch returns the attempts to search for now. A plan shows the arguments of a create only once the
// state has all that it depends on, and a create cannot have begun before that existed.
func (w *worklist) toSearch() []*attempt {
	open := w.resources((*attempt).open)
	notInState := w.resources(func(a *attempt) bool { return a.stage != inState })
	return slices.DeleteFunc(slices.Clone(w.attempts), func(a *attempt) bool {
		if a.stage != unsearched || w.hasReceiptToTry(a) || w.lostSetting(a) != nil {
			return true
		}
		awaitsDependency := w.dependsOn(a.Address, open) || (a.Unseen && w.dependsOn(a.Address, notInState))
		return awaitsDependency
	})
}

// hasWork reports whether another plan would get further.
func (w *worklist) hasWork() bool {
	return len(w.offers()) > 0 || len(w.toSearch()) > 0 || w.needsPreview()
}

// judge concludes the offers on which a plan has a verdict, and returns the resources with one that
// was not taken. What depends on those stays offered: the runtime has not tried it, or has compared it
// with the wrong object's values.
func (w *worklist) judge(offers []*attempt, p importPlan, stored []object.Stored) (failed map[string]bool) {
	verdicts := map[*attempt]verdict{}
	var passed []object.Stored
	w.learn(p, offers)
	groups := w.groups()
	for _, a := range offers {
		change := p.changes[a.Address]
		switch {
		case change.Imports:
			proven := w.prove(a, p, groups)
			if proven.ambiguous != nil {
				proven.ambiguous.ambiguity = proven.doubt
			}
			verdicts[a] = a.check(change, proven, stored)
			if verdicts[a].why == "" {
				passed = append(passed, object.Stored{Address: a.Address, Attributes: change.Before})
			}
		case p.changes != nil || !p.read[a.Address] || p.missing(a.Address):
			verdicts[a] = a.unimported(p.missing(a.Address))
		}
	}
	if len(verdicts) == 0 { // there is no plan, and no single import is to blame
		for _, a := range offers {
			verdicts[a] = a.unimported(false)
		}
	}
	byID := map[string][]object.Stored{}
	for _, s := range passed {
		byID[s.Attributes.ID()] = append(byID[s.Attributes.ID()], s)
	}
	failed = map[string]bool{}
	for a, v := range verdicts {
		o := p.changes[a.Address].Before
		others := slices.DeleteFunc(slices.Clone(byID[o.ID()]), func(s object.Stored) bool { return s.Address == a.Address })
		rival := a.holder(o, others)
		if v.why == "" && rival != "" {
			verdicts[a] = verdict{why: "the same object also fits " + rival}
		}
		if verdicts[a].why != "" {
			failed[address.WithoutKeys(a.Address)] = true
		}
	}
	for a, v := range verdicts {
		if !w.dependsOn(a.Address, failed) {
			a.conclude(v)
		}
	}
	w.preview(p, offers, failed)
	return failed
}

// outcomes returns the findings as their attempts have left them.
func (w *worklist) outcomes(found []finding) (left []finding) {
	accepted := w.unmatchedReceipts()
	for _, f := range found {
		f = w.outcome(f, accepted[w.attemptOf(f)])
		if f.fate != "" {
			left = append(left, f)
		}
	}
	return left
}

// outcome returns a finding as its attempt has left it. accepted, unless it is nil, shows that its object was made.
func (w *worklist) outcome(f finding, accepted *receipt) finding {
	for _, s := range w.stopped {
		if f.savedAtStop && s.run == f.run && s.Address == f.Address {
			return s.finding
		}
	}
	a := w.attemptOf(f)
	if a == nil || a.ImportID != f.ImportID { // a person has answered meanwhile
		return f
	}
	f.tainted = a.tainted
	f.unfinished = a.unfinished
	f.Searched = false
	if a.stage == inState && a.DestroyOnly {
		f.LostSecret = a.LostSecret
		f.DestroyOnly = true
	}
	setting := w.lostSetting(a)
	ambiguity, choices := w.ambiguity(a)
	switch {
	case a.stage == inState && a.Undeletable != "":
		f.fate = result.FatePending
		f.Undeletable = a.Undeletable
		f.obstacle = a.adviceOnUndeletable()
	case a.stage == inState && (a.searched() || a.inFlight()):
		f.fate = result.FateFound
	case a.stage == inState:
		f.fate = result.FateImported
	case a.stage == secretless:
		f.fate = result.FatePending
		f.LostSecret = a.LostSecret
		f.obstacle = a.why
		f.withheld = a.offer.ImportID
	case a.stage == absent && accepted == nil, a.stage == repeatable:
		f.fate = ""
	case accepted != nil && ambiguity != "":
		f.obstacle = ambiguity
		f.candidates = choices
	case a.stage == doubtful:
		f.obstacle = a.why
		f.candidates = a.candidates()
	case w.unfinished && a.open():
		f.obstacle = "this run has not reached it: run again"
	case a.inFlight() && accepted == nil:
		f.Searched = true
	case setting != nil && setting.StateOnly():
		f.obstacle = "its provider is configured from " + setting.Address + ", which was lost with the state: make that again with an apply that has only it as --target"
	case setting != nil:
		f.obstacle = "its provider is configured from " + setting.Address + ", which has to be recovered first"
	case accepted != nil && len(accepted.Identifiers) == 0:
		f.obstacle = "the cloud has accepted a create of this type, and the provider's log does not name the object"
	case accepted != nil:
		f.obstacle = "the cloud has accepted the create of " + accepted.String() + ", but " + cmp.Or(a.why, "it could not be imported")
	case a.why == "":
		f.obstacle = "it was not tried, because it depends on a resource that is not recovered yet"
	default:
		f.obstacle = a.why
	}
	return f
}

// onlyRemakesSettings reports whether a run with these targets only makes again what providers are
// configured from. It may go on although objects are pending, since nothing else lets them be imported.
func (w *worklist) onlyRemakesSettings(targets []string) bool {
	settings := map[string]bool{}
	notInState := w.resources(func(a *attempt) bool { return a.stage != inState })
	for _, a := range w.attempts {
		if setting := w.lostSetting(a); setting != nil && setting.StateOnly() {
			settings[address.WithoutKeys(setting.Address)] = true
		}
	}
	return len(targets) > 0 && !slices.ContainsFunc(targets, func(target string) bool {
		return !settings[address.WithoutKeys(target)] || w.dependsOn(target, notInState)
	})
}
