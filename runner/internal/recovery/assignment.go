package recovery

import (
	"slices"

	"github.com/captf/captf-runner/runner/internal/recovery/matching"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/search"
)

// group has the receipts of one run and resource type that no object in the state accounts for, and the interrupted
// creates that they may belong to. A provider's log does not say for which resource a call was made, so the receipts of
// a group are assigned to its creates all at once.
type group struct {
	receipts []*receipt
	creates  []*attempt
	rated    [][]likeness // how well each receipt fits each create; nil until it is needed
}

// groups sorts the receipts and the interrupted creates into groups. A create that was not seen to begin joins a group
// only once the attempts of all its dependencies have ended.
func (w *worklist) groups() []*group {
	var all []*group
	byType := map[[3]string]*group{}
	for _, r := range w.receipts {
		if r.spent {
			continue
		}
		key := [3]string{r.run, r.Provider, r.Type}
		if byType[key] == nil {
			byType[key] = &group{}
			all = append(all, byType[key])
		}
		byType[key].receipts = append(byType[key].receipts, r)
	}
	open := w.resources((*attempt).open)
	for _, a := range w.attempts {
		mayHaveBegun := !a.unseen || (a.open() && !w.dependsOn(a.address, open))
		if a.inState() || !mayHaveBegun {
			continue
		}
		for _, g := range all {
			if slices.ContainsFunc(g.receipts, func(r *receipt) bool { return r.isFor(a) }) {
				g.creates = append(g.creates, a)
			}
		}
	}
	return all
}

// hasChoice reports whether there is more than one way to assign the receipts.
func (g *group) hasChoice() bool { return len(g.creates)*len(g.receipts) > 1 }

// toPreview returns the creates whose planned arguments are not known yet. If there is a choice, the receipts cannot be
// assigned before a plan has shown those arguments.
func (g *group) toPreview() []*attempt {
	if !g.hasChoice() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.creates), func(a *attempt) bool { return a.previewed || !a.open() })
}

// previewable returns a function that reports whether a plan can show the real arguments of a create. That is so once
// the state has every finished object that the create or its provider depends on.
func (w *worklist) previewable() func(*attempt) bool {
	missing := w.resources((*attempt).finishedButMissing)
	return func(a *attempt) bool { return !w.dependsOn(a.address, missing) && w.lostSetting(a) == nil }
}

// needsPreview reports whether one more plan would show arguments that a group needs before it can assign its receipts.
func (w *worklist) needsPreview() bool {
	previewable := w.previewable()
	return slices.ContainsFunc(w.groups(), func(g *group) bool { return slices.ContainsFunc(g.toPreview(), previewable) })
}

// preview stores the planned arguments of each interrupted create for which this plan had no import. A plan with an
// import is of no use here: it copies every argument in ignore_changes from the imported object, so any guess would
// seem to fit. The argument failed has the resources whose import has failed, as [worklist.judge] returns them.
func (w *worklist) preview(p importPlan, offers []*attempt, failed map[string]bool) {
	previewable := w.previewable()
	for _, a := range w.attempts {
		if !a.inFlight() || slices.Contains(offers, a) || !previewable(a) {
			continue
		}
		change := p.changes[a.address]
		switch {
		case len(change.After)+len(change.Unknown) > 0:
			a.create = &change
			a.previewed = true
		case len(failed) == 0: // no import has failed, so a later plan would not show the create either
			a.previewed = true
		}
	}
}

// offerable returns a function that reports whether the next plan may import a receipt's object for a create. The
// finished creates of the same type have to be imported first. Until then, nothing tells their receipts from the
// receipts of the interrupted creates.
func (w *worklist) offerable() func(*receipt, *attempt) bool {
	unsettled := w.kinds((*attempt).finishedButMissing)
	return func(r *receipt, a *attempt) bool {
		return a.open() && !unsettled[a.kind()] && r.nextID(a) != "" && w.lostSetting(a) == nil
	}
}

// offerReceipts assigns the receipts to the creates that they fit best, and lets the next plan import their objects.
// Until an import has shown an object's values, the assignment is a guess. [worklist.checkAssignment] checks it
// afterwards.
func (w *worklist) offerReceipts() {
	for _, a := range w.attempts {
		if a.is(offered) && a.receipt != nil {
			a.become(outcome{kind: sought}) // the last plan has not judged this offer, so assign it anew
		}
	}
	for _, g := range w.groups() {
		if len(g.toPreview()) > 0 {
			continue
		}
		columns, _ := g.weights(w.offerable()).Best()
		for row, column := range columns {
			if column != matching.None && g.creates[column].is(sought) {
				a, r := g.creates[column], g.receipts[row]
				a.makeOffer(search.Candidate{ImportID: r.nextID(a)}, r)
			}
		}
	}
}

// checkAssignment says whether the object of a receipt belongs to this create, and to no other of its group.
func (w *worklist) checkAssignment(a *attempt, r *receipt, g *group) proof {
	row := slices.Index(g.receipts, r)
	column := slices.Index(g.creates, a)
	if column < 0 || len(g.toPreview()) > 0 {
		return proof{later: true}
	}
	if !g.hasChoice() {
		return proof{holds: true}
	}
	if why := g.missingFact(r); why != "" {
		return proof{doubt: why, ambiguous: r}
	}
	possible := g.weights((*receipt).mayBelongTo)
	if !possible.Allows(row, column) {
		wasGuess := a.receipt != nil && !g.weights(w.offerable()).Allows(row, column)
		return proof{doubt: "the object fits another resource better", later: wasGuess}
	}
	if possible.Needs(row, func(other int) bool { return a.interchangeable(g.creates[other]) }) {
		return proof{holds: true}
	}
	if g.hasUnreadObject(w.offerable()) {
		return proof{later: true}
	}
	return proof{doubt: "several resources of this type were being created, and nothing shows which object belongs to which", ambiguous: r}
}

// missingFact says why the recovery knows too little to assign a receipt to any create, or returns "".
func (g *group) missingFact(r *receipt) string {
	fitting := 0
	for _, other := range g.receipts {
		if slices.ContainsFunc(g.creates, other.fits) {
			fitting++
		}
	}
	if fitting > len(g.creates) {
		return "the cloud has accepted more creates of this type than were in flight, so an object may be another root's"
	}
	for _, a := range g.creates {
		if a.create == nil && !a.unseen && r.mayBelongTo(a) {
			return "the object may belong to " + a.address + ", which the plan does not show"
		}
	}
	return ""
}

// hasUnreadObject reports whether the group has a receipt whose object no plan has imported yet, and which a further
// plan could import.
func (g *group) hasUnreadObject(offerable func(*receipt, *attempt) bool) bool {
	return slices.ContainsFunc(g.receipts, func(r *receipt) bool {
		return r.object == nil && slices.ContainsFunc(g.creates, func(a *attempt) bool { return offerable(r, a) })
	})
}

func (a *attempt) interchangeable(other *attempt) bool {
	bothShown := a.create != nil && other.create != nil
	return a == other || (bothShown && object.Interchangeable(*a.create, *other.create))
}

// ambiguity returns the objects that may or may not belong to a create, and why a person has to choose.
func (w *worklist) ambiguity(a *attempt) (why string, candidates []candidate) {
	for _, r := range w.receipts {
		if r.ambiguity == "" || r.spent || !r.mayBelongTo(a) {
			continue
		}
		why = r.ambiguity
		candidates = append(candidates, candidate{importID: r.importID})
	}
	return why, candidates
}
