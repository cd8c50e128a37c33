package recovery

import (
	"cmp"
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// receipt is a call of a dead run that the cloud has accepted, with what the import plans have shown about it.
type receipt struct {
	provider.Receipt
	run      string
	object   object.Attributes // once an import has shown it
	importID string            // of that import
	spent    bool              // the state has its object, so it proves no other

	unreachable map[*attempt]bool // the creates whose provider has not found its object
	ambiguity   string            // why only a person can say whose object it is
}

func receiptsOf(run journal.Run) (all []*receipt) {
	for _, r := range run.Receipts {
		all = append(all, &receipt{Receipt: provider.Receipt(r), run: run.ID, unreachable: map[*attempt]bool{}})
	}
	return all
}

// isFor reports whether a receipt is from the run of a create in flight, and has its type.
func (r *receipt) isFor(a *attempt) bool {
	return r.run == a.run && a.inFlight() && r.IsOf(a.kind(), a.arguments)
}

func (r *receipt) names(kind string, o object.Attributes) bool { return r.IsOf(kind, o) && r.Names(o) }

// spend marks one receipt for each object in the state. Those are of finished creates, and of updates that
// use the same call as a create.
func (w *worklist) spend(stored []object.Stored) {
	for _, r := range w.receipts {
		r.spent = false
	}
	unproven := map[[2]string]int{} // finished creates whose receipt names nothing, by run and type
	for _, s := range stored {
		a := w.byAddress[s.Address]
		isOldObject := a != nil && a.inFlight() && a.DeletesFirst && a.stage != inState
		if isOldObject {
			continue // it is gone, and its replacement may have its name
		}
		kind := address.Type(s.Address)
		i := slices.IndexFunc(w.receipts, func(r *receipt) bool { return !r.spent && r.names(kind, s.Attributes) })
		if i >= 0 {
			w.receipts[i].spent = true
			continue
		}
		for run, made := range w.made {
			if made[s.Address] != "" {
				unproven[[2]string{run, kind}]++
			}
		}
	}
	for _, r := range w.receipts {
		key := [2]string{r.run, r.Type}
		if len(r.Identifiers) == 0 && unproven[key] > 0 {
			r.spent = true
			unproven[key]--
		}
	}
}

// fits reports whether a create may have made the call, going by its type, name and place.
func (r *receipt) fits(a *attempt) bool {
	if !r.isFor(a) || !r.Fits(a.arguments) {
		return false
	}
	return a.create == nil || a.create.Misplaced(r.object) == ""
}

// mayBelongTo reports whether nothing rules out that a create has made the object. An import that was
// refused does not: the object would then go to the next best create.
func (r *receipt) mayBelongTo(a *attempt) bool {
	return r.fits(a) && (!r.unreachable[a] || r.untriedID(a) != "")
}

func (r *receipt) traits() object.Traits {
	if r.object == nil {
		return object.Attributes(r.Identifiers).Traits()
	}
	return r.object.Traits()
}

// nextID returns the import ID of a receipt that an attempt has not tried yet, or "" if it has no use for it.
func (r *receipt) nextID(a *attempt) string {
	if r.spent || r.ambiguity != "" || !r.fits(a) {
		return ""
	}
	return r.untriedID(a)
}

func (r *receipt) untriedID(a *attempt) string {
	ids := r.ImportIDs(a.kind(), a.arguments)
	return cmp.Or(slices.DeleteFunc(ids, func(id string) bool { return a.tried[id] })...)
}

// hasReceiptToTry reports whether an attempt waits for a receipt, and not for the search.
func (w *worklist) hasReceiptToTry(a *attempt) bool {
	return slices.ContainsFunc(w.receipts, func(r *receipt) bool { return r.nextID(a) != "" })
}

// learn keeps what a plan shows about the arguments of the attempts, and the objects of the receipts.
func (w *worklist) learn(p importPlan, offers []*attempt) {
	for _, a := range w.attempts {
		change := p.changes[a.Address]
		if len(change.After) > 0 && (!change.Imports || a.arguments == nil) {
			a.arguments = change.Arguments()
		}
	}
	for _, a := range offers {
		change := p.changes[a.Address]
		if a.receipt != nil && (change.Imports || p.missing(a.Address)) {
			a.receipt.unreachable[a] = true // unless the import has yielded its object
		}
		for _, r := range w.receipts {
			if change.Imports && r.names(change.Type, change.Before) {
				r.object = change.Before
				r.importID = a.offer.ImportID
				delete(r.unreachable, a)
			}
		}
	}
}

// proof is what the receipts say about an imported object.
type proof struct {
	holds bool   // the killed run has made it
	doubt string // why a receipt that names it is no proof
	later bool   // another plan may settle whose it is

	ambiguous *receipt // no plan can settle whose this is
}

// prove looks for the receipt of the object that a plan has imported for a create in flight.
func (w *worklist) prove(a *attempt, p importPlan, groups []*group) proof {
	if !a.inFlight() {
		return proof{}
	}
	o := p.changes[a.Address].Before
	naming := slices.DeleteFunc(slices.Clone(w.receipts), func(r *receipt) bool { return r.run != a.run || !r.names(a.kind(), o) })
	i := slices.IndexFunc(naming, func(r *receipt) bool { return !r.spent })
	if i < 0 {
		return proof{}
	}
	r := naming[i]
	if r.ambiguity != "" {
		return proof{doubt: r.ambiguity}
	}
	made := w.proveMade(a, r, len(naming), p)
	if !made.holds || len(naming) > 1 { // with one receipt for each account, each provider finds its own object
		return made
	}
	own := slices.IndexFunc(groups, func(g *group) bool { return slices.Contains(g.receipts, r) })
	return w.checkAssignment(a, r, groups[own])
}

// proveMade says whether the dead run has made an imported object, which this many receipts such as r name.
func (w *worklist) proveMade(a *attempt, r *receipt, receipts int, p importPlan) proof {
	if r.Singles(p.changes[a.Address].Before) {
		return proof{holds: true}
	}
	if !a.sameInputs {
		return proof{doubt: "the receipt has only its name, and the root or its variables have changed since, perhaps to another account"}
	}
	// The object has only the name of the receipt. If another resource has that name too, it is in another
	// account or cluster, and the cloud may have accepted its create and not this one.
	namesakes, unseen := w.namesakes(a, r, p)
	if len(namesakes) < receipts {
		return proof{holds: true}
	}
	return proof{doubt: "the cloud has accepted a create of this name, but it may have been that of " + namesakes[0], later: unseen}
}

// namesakes returns the other resources whose provider may have made the call of a receipt. unseen is true
// if that is only because no plan has shown the arguments of one yet.
func (w *worklist) namesakes(a *attempt, r *receipt, p importPlan) (all []string, unseen bool) {
	for _, at := range slices.Sorted(maps.Keys(p.changes)) {
		change := p.changes[at]
		begun := len(change.Before) > 0 || w.byAddress[at] != nil
		alsoFits := at != a.Address && change.Type == a.kind() && r.Fits(change.After)
		if alsoFits && (begun || r.Names(change.After)) { // a person may have dismissed it
			all = append(all, at)
		}
	}
	for _, other := range w.attempts {
		_, shown := p.changes[other.Address]
		if !shown && other.kind() == a.kind() && r.Fits(other.arguments) {
			all = append(all, other.Address)
			unseen = unseen || (other.open() && other.arguments == nil)
		}
	}
	return all, unseen
}

// unmatchedReceipts returns the attempts that have no object, although a receipt shows that the cloud has made one.
// Where several may be the one, it returns those that are the likeliest.
func (w *worklist) unmatchedReceipts() map[*attempt]*receipt {
	all := map[*attempt]*receipt{}
	for _, r := range w.receipts {
		var fitting, unseen, begun []*attempt
		for _, a := range w.attempts {
			mayMatch := !r.spent && a.stage != inState && r.isFor(a)
			if !mayMatch {
				continue
			}
			fits := r.Fits(a.arguments)
			switch {
			case fits && !a.Unseen:
				fitting = append(fitting, a)
			case fits:
				unseen = append(unseen, a)
			case !a.Unseen: // the root may have changed since
				begun = append(begun, a)
			}
		}
		for _, likeliest := range [][]*attempt{fitting, unseen, begun} {
			for _, a := range likeliest {
				all[a] = r
			}
			if len(likeliest) > 0 {
				break
			}
		}
	}
	return all
}

// withoutSpent returns a run without the receipts whose objects are in the state. Once such an object is
// deleted, its receipt would prove whatever gets its name. But all receipts of a type stay while one that
// names nothing is left over, because only their number shows that.
func (w *worklist) withoutSpent(run journal.Run) journal.Run {
	stillNeeded := slices.ContainsFunc(w.stopped, func(s *stoppedCreate) bool { return s.run == run.ID && s.fate == result.FatePending })
	if w.made[run.ID] == nil || len(run.Receipts) == 0 || stillNeeded {
		return run
	}
	counted := map[string]bool{}
	for _, r := range w.receipts {
		leftWithoutName := r.run == run.ID && !r.spent && len(r.Identifiers) == 0
		counted[r.Type] = counted[r.Type] || leftWithoutName
	}
	run.Receipts = nil
	for _, r := range w.receipts {
		if r.run == run.ID && (!r.spent || counted[r.Type]) {
			run.Receipts = append(run.Receipts, journal.Receipt(r.Receipt))
		}
	}
	return run
}
