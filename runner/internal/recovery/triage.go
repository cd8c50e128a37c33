package recovery

import (
	"cmp"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// finding is an entry of the journal, compared with the state.
type finding struct {
	journal.Entry
	run        string
	fate       result.Fate
	obstacle   string      // why a pending object, or any of the candidates, must not be imported
	candidates []candidate // the objects that may be the unknown one
	withheld   string      // the import ID of an object about whose lost secret a person has to decide
	occupied   bool        // the state has an object at the address that has to give way
	tainted    bool        // this run has imported it so that an apply replaces it
	unfinished bool        // this run has imported it although its create had not ended

	savedAtStop    bool // the state has the object as the runtime saved it when a stop cancelled its create
	hasPredecessor bool // the state has an old object that an apply deletes once this one is complete
}

// triage returns the entries that the state does not account for.
func triage(j journal.Journal, state tfstate.File) (found []finding) {
	claimed := map[string]bool{}
	named := map[[2]string]int{}
	newest := map[string]string{}
	for _, run := range j.Runs {
		for _, e := range run.Entries {
			mayBeNewest := run.InDoubt(e) && (e.Begun() || newest[e.Address] == "")
			if e.Status == journal.Created || mayBeNewest {
				newest[e.Address] = run.ID
			}
		}
	}
	for _, run := range j.Runs {
		for _, e := range run.BegunFirst() {
			f := judge(run, e, state)
			if f.fate == "" {
				continue
			}
			f.Search = f.Search && newest[e.Address] == run.ID && !claimed[e.Address] // an address has room for one object
			object := [2]string{e.Address, e.ID}
			first, again := named[object]
			switch {
			case f.fate == result.FateUnknown && again && !f.Search:
				found[first].Unseen = found[first].Unseen && f.Unseen
				continue
			case f.fate == result.FateUnknown:
				named[object] = len(found)
			case f.importable() && claimed[e.Address]:
				f.obstacle = "another run has created an object for the same address"
			case f.importable():
				claimed[e.Address] = true
			}
			found = append(found, f)
		}
	}
	return found
}

// judge leaves the fate empty if the entry needs no more care.
func judge(run journal.Run, e journal.Entry, state tfstate.File) finding {
	f := finding{Entry: e, run: run.ID}
	f.Search = false
	remake := e.StateOnly() && e.ImportID == ""
	halfDone := e.Status == journal.Started && e.Provisioning && saved(e, state)
	unfinished := state.Tainted(e.Address) || provider.SucceedsAtStop(address.Type(e.Address))
	savedAtStop := e.Status == journal.Started && e.Stopped && saved(e, state) && unfinished
	replacesLater := state.Has(e.Address, "") && !saved(e, state) && !e.DeletesFirst
	f.hasPredecessor = replacesLater || state.HasDeposed(e.Address)
	if e.LostSecret != "" && !e.WithoutSecret && saved(e, state) {
		f.fate = result.FatePending
		f.DestroyOnly = true
		f.obstacle = "the state has it without its " + e.LostSecret + ", which is enough for a destroy, but an apply would pass on null in place of that secret"
		id, _ := state.Current(e.Address)
		f.withheld = cmp.Or(e.ImportID, id)
		return f
	}
	if e.DestroyOnly { // it has been destroyed
		return f
	}
	if e.Undeletable != "" && saved(e, state) {
		if state.Tainted(e.Address) {
			f.fate = result.FatePending
			f.obstacle = f.adviceOnUndeletable()
		}
		return f
	}
	if savedAtStop {
		if mayBeKept(run, e, state) { // otherwise it stays as the runtime has saved it
			f.fate = result.FatePending
			f.savedAtStop = true
		}
		return f
	}
	if halfDone && remake {
		f.fate = result.FateRemade
		f.occupied = true
		return f
	}
	if halfDone {
		f.fate = result.FateUnknown
		return f
	}
	nothingWasLost := saved(e, state) || (remake && e.Status != journal.Created)
	if nothingWasLost {
		return f
	}
	switch {
	case remake:
		f.fate = result.FateRemade
	case run.InDoubt(e):
		f.fate = result.FateUnknown
		f.Unseen = !e.Begun()
		f.Search = run.Searchable(e) && vacant(run, e, state)
		f.occupied = state.Has(e.Address, "")
	case e.Status == journal.Planned:
		f.fate = result.FateNotBegun
	default:
		f.occupied = state.Has(e.Address, "")
		f.fate = result.FatePending
		f.obstacle = obstacle(run, e, state)
	}
	return f
}

// mayBeKept reports whether a plan may show that an object which a stop has tainted has a receipt and is complete.
func mayBeKept(run journal.Run, e journal.Entry, state tfstate.File) bool {
	kind := address.Type(e.Address)
	hasReceipts := slices.ContainsFunc(run.Receipts, func(r journal.Receipt) bool { return r.Provider == provider.Of(kind).Name() })
	return (hasReceipts || provider.SucceedsAtStop(kind)) && !e.Provisioning && sameLineage(run, state)
}

func sameLineage(run journal.Run, state tfstate.File) bool {
	return run.Lineage == "" || run.Lineage == state.Lineage
}

// saved reports whether the state has the object of an entry.
func saved(e journal.Entry, state tfstate.File) bool {
	if id := cmp.Or(e.ID, e.ImportID); id != "" {
		return state.Has(e.Address, id)
	}
	id, occupied := state.Current(e.Address)
	switch {
	case !occupied, e.Status == journal.Unknown: // a later run has made that one
		return false
	case !e.Replaces:
		return true
	case id == "": // the type has no ID, so a refresh finds the new object in place of the old
		return e.Status == journal.Created
	default:
		return e.OldID != "" && id != e.OldID
	}
}

// vacant reports whether the state has room for the object of a create that was in flight.
func vacant(run journal.Run, e journal.Entry, state tfstate.File) bool {
	id, occupied := state.Current(e.Address)
	replacesStored := e.Begun() && e.Replaces && id == e.OldID
	return sameLineage(run, state) && (!occupied || replacesStored)
}

// obstacle says why the object of a finished create must not be imported, or nothing if it may.
func obstacle(run journal.Run, e journal.Entry, state tfstate.File) string {
	id, occupied := state.Current(e.Address)
	replacesStored := e.Replaces && id == e.OldID
	if occupied && !replacesStored {
		return "the state has another object, " + finding{Entry: journal.Entry{Address: e.Address, ID: id}}.String() + ", so it cannot be imported"
	}
	namedByPerson := e.ImportID != ""
	if namedByPerson {
		return ""
	}
	if e.ID == "" && !provider.ImportsWithoutID(address.Type(e.Address)) {
		return "its provider reported no ID"
	}
	if !sameLineage(run, state) {
		return "it was created for a state of lineage " + run.Lineage + ", and this one has another"
	}
	return ""
}

// addresses returns the addresses of the findings or attempts that match.
func addresses[F interface{ at() string }](found []F, match func(F) bool) map[string]bool {
	all := map[string]bool{}
	for _, f := range found {
		if match(f) {
			all[f.at()] = true
		}
	}
	return all
}

func (f finding) at() string { return f.Address }

func (f finding) importable() bool {
	return f.fate == result.FatePending && f.obstacle == "" && !f.savedAtStop
}

// due reports whether a recovery would change the state, or stop the run, so that a plan made now cannot
// be applied.
func (f finding) due() bool {
	awaitsSearch := f.fate == result.FateUnknown && f.Search && !f.Searched
	awaitsRemoval := f.fate == result.FateRemade && f.occupied
	return f.fate == result.FatePending || awaitsSearch || awaitsRemoval
}

// stuck returns the objects that an apply would create twice, and a destroy would miss. With
// stopOnUnknown, that includes those that only may exist.
func stuck(found []finding, stopOnUnknown bool) []finding {
	return slices.DeleteFunc(slices.Clone(found), func(f finding) bool {
		needsAnswer := f.fate == result.FateUnknown && (f.obstacle != "" || stopOnUnknown)
		return f.fate != result.FatePending && !needsAnswer
	})
}

// abandoned returns the finding as it is once the recovery has been given up. No run searches for its object any
// more, and an object that was waiting for its import becomes unknown.
func (f finding) abandoned() finding {
	if f.fate == result.FatePending && !f.DestroyOnly {
		f.fate = result.FateUnknown
	}
	f.Search = false
	return f
}

// remains returns the status with which the entry stays in the journal, or "" if it does not. changes
// is true if the run goes on to change resources.
func (f finding) remains(changes bool) journal.Status {
	switch {
	case f.fate == result.FateUnknown:
		return journal.Unknown
	case f.DestroyOnly:
		return journal.Created
	case f.fate == result.FateImported, f.fate == result.FateFound, changes:
		return ""
	}
	return f.Status
}

// settled returns what is left of a dead run once the state is known to be intact. changes is true if
// this run goes on to change resources.
func settled(run journal.Run, found []finding, changes bool) journal.Run {
	left := journal.Run{ID: run.ID, Started: run.Started, Lineage: run.Lineage, Lock: run.Lock, Inputs: run.Inputs}
	for _, f := range found {
		f.Status = f.remains(changes)
		if f.run == run.ID && f.Status != "" {
			left.Entries = append(left.Entries, f.Entry)
		}
	}
	if changes { // the values that a later plan shows may follow from what this run makes or replaces
		left.Inputs = ""
	}
	if slices.ContainsFunc(left.Entries, left.Searchable) {
		left.Made = recorder.MadeBy(run)
		left.Receipts = run.Receipts
	}
	return left
}
