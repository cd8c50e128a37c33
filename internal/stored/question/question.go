// Package question finds what only a person can settle about a stack, and is the stored format of the IDs by which a
// controller's user answers. It makes no requests.
package question

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/result"
)

// Facts is what the questions of one stack follow from.
type Facts struct {
	Journal   journal.Journal
	Approvals approval.Ledger
	// State has no instances if it cannot be read.
	State tfstate.File
	// Error is that of the last run which could have asked. It may be nil.
	Error *result.Error
	// Destroyed is true if the state is destroyed, so that an object in the journal keeps the stack from going.
	Destroyed bool
}

// Question is open until its Key has left the [Facts].
type Question struct {
	// Key is a digest of what the question is about.
	Key           string
	Address, Text string
	Candidates    []string
	Blocks        bool
	// IsCreate is true for a question from the journal. The others are from the record of approvals.
	IsCreate bool
	// TakesImport is true if an import is among the answers that Text offers.
	TakesImport bool
	// findings has a digest of each thing that is known about the object, and that an answer may depend on.
	findings []string
}

// maxOpen keeps a status and a [Record] small.
const maxOpen = 100

// Open returns the first questions, beginning with those that block.
func (f Facts) Open() []Question {
	all := slices.Concat(f.aboutCreates(), f.aboutUpdates(), f.aboutRanOnce(), f.aboutActions())
	blocking := slices.DeleteFunc(slices.Clone(all), func(q Question) bool { return !q.Blocks })
	all = append(blocking, slices.DeleteFunc(all, func(q Question) bool { return q.Blocks })...)
	return all[:min(len(all), maxOpen)]
}

// IsAnswered reports whether the journal has an answer to what a run has asked about a create.
func IsAnswered(j journal.Journal, asked cause.Object) bool {
	entries := entriesOf(j)[asked.Address]
	return len(entries) == 0 || slices.ContainsFunc(entries, func(e entry) bool {
		switch asked.Kind {
		case cause.HalfMade:
			return false
		case cause.LostSecret:
			return e.WithoutSecret
		}
		return e.ImportID != "" && cause.Mark(e.ImportID) != asked.Answered
	})
}

// entry is an entry of the journal, with the ID of its run.
type entry struct {
	journal.Entry
	run string
}

// entriesOf returns the entries by address, oldest first.
func entriesOf(j journal.Journal) map[string][]entry {
	all := map[string][]entry{}
	for _, run := range j.Runs {
		for _, e := range run.Entries {
			all[e.Address] = append(all[e.Address], entry{e, run.ID})
		}
	}
	return all
}

// stops reports whether the last run has stopped for a person.
func (f Facts) stops() bool { return f.Error != nil && f.Error.Reason == result.ReasonRecovery }

// stoppedBy returns the objects that have stopped the last run, and whether those are all.
func (f Facts) stoppedBy() (objects []cause.Object, complete bool) {
	if !f.stops() {
		return nil, true
	}
	stop := cause.Decode(f.Error.Cause)
	if stop == nil {
		return nil, len(f.Error.Resources) == 0 // a stop that names no resource is about something else
	}
	return stop.Objects, stop.More == 0
}

// why returns the last run's own words about an address, if it has any.
func (f Facts) why(address string) string {
	name, isShared := f.nameOf(address)
	if !f.stops() || isShared {
		return ""
	}
	for _, r := range f.Error.Resources {
		if r.Address == name {
			return r.Summary
		}
	}
	return ""
}

func isAboutCreate(o cause.Object) bool {
	return o.Kind == cause.Question || o.Kind == cause.LostSecret || o.Kind == cause.HalfMade
}

// stopHasAnswer reports whether something that has stopped the last run is answered.
func (f Facts) stopHasAnswer() bool {
	objects, _ := f.stoppedBy()
	return slices.ContainsFunc(objects, func(o cause.Object) bool {
		addresses := f.addressesOf(o.Address)
		if len(addresses) > 1 { // nothing tells which of them the run has meant
			return false
		}
		if len(addresses) == 1 {
			o.Address = addresses[0]
		}
		isInLedger := o.Kind == cause.Action || o.Kind == cause.RanOnce
		return (isAboutCreate(o) && IsAnswered(f.Journal, o)) || (isInLedger && !f.Approvals.Has(o.Address))
	})
}

func (f Facts) aboutCreates() (open []Question) {
	objects, complete := f.stoppedBy()
	all := entriesOf(f.Journal)
	for _, at := range slices.Sorted(maps.Keys(all)) {
		e := all[at][len(all[at])-1]
		q := advice.Question{Object: guess(e.Entry), Exists: e.Status == journal.Created}
		mayExist := slices.ContainsFunc(all[at], func(e entry) bool { return e.Status == journal.Unknown && !e.StateOnly() })
		needsPerson := mayExist || q.Kind != cause.Question
		var blocks bool
		name, isShared := f.nameOf(at)
		switch i := slices.IndexFunc(objects, func(o cause.Object) bool { return o.Address == name && isAboutCreate(o) }); {
		case i >= 0:
			if !isShared { // otherwise the candidates may be those of another address
				q.Object = objects[i]
				q.Address = at
			}
			if IsAnswered(f.Journal, q.Object) {
				continue
			}
			blocks = true
		case !complete: // the runner is older, or had more questions than its result has room for
			isUnaccounted := q.Exists && !e.StateOnly() && e.ImportID == ""
			blocks = needsPerson || isUnaccounted || f.why(at) != ""
		case f.Destroyed:
			blocks = e.ID+e.ImportID != ""
		}
		if !blocks && !needsPerson {
			continue
		}
		asked := Question{Key: createKey(all[at]), Address: at, Blocks: blocks, IsCreate: true}
		if q.Kind == cause.Question && f.isOccupied(e.Entry) {
			asked.Text = "the state has an object for " + at + ", and an earlier create may have left a second object" + advice.Aside(f.why(at)) +
				"; if there is one that the state lacks, delete it; then dismiss the question"
		} else {
			asked.Text = words(q, f.why(at))
			asked.TakesImport = q.Kind != cause.HalfMade && !q.NoImport
		}
		if len(q.Candidates) > 0 && q.Kind == cause.Question { // a cause has only the first few, and none that is masked
			asked.Text += "; the job's log may have more candidates"
		}
		asked.Candidates = q.Candidates
		asked.findings = f.findings(all[at], q.Candidates)
		open = append(open, asked)
	}
	return open
}

func (f Facts) findings(entries []entry, candidates []string) (all []string) {
	for _, e := range entries {
		all = append(all, digest(e.run, string(e.Status), cause.Mark(e.ID), fmt.Sprint(f.isOccupied(e.Entry))))
	}
	for _, id := range candidates {
		all = append(all, digest(id))
	}
	return all
}

// isOccupied reports whether the state has no room for an import of the entry's object.
// It cannot see into an encrypted state or a root module's own backend. An import is then taken, and the next apply stops.
func (f Facts) isOccupied(e journal.Entry) bool {
	id, occupied := f.State.Current(e.Address)
	replacesStored := e.Replaces && id == e.OldID
	return occupied && !replacesStored
}

// guess returns the question about an entry as far as the journal shows it.
func guess(e journal.Entry) cause.Object {
	switch {
	case e.LostSecret != "" && !e.WithoutSecret:
		return cause.Object{Kind: cause.LostSecret, Address: e.Address, Attribute: e.LostSecret}
	case e.Undeletable != "":
		return cause.Object{Kind: cause.HalfMade, Address: e.Address, Tainted: true}
	}
	return cause.Object{Kind: cause.Question, Address: e.Address}
}

// words returns the question with its answers.
func words(q advice.Question, why string) string {
	q.Candidates = nil // their answers are about commands
	parts := []string{q.Statement(why)}
	for _, answer := range q.Answers() {
		if answer.Flags == "" {
			answer.Text += ", by an untaint with captf launch exec"
		}
		parts = append(parts, answer.Text)
	}
	return strings.Join(parts, "; ")
}

func (f Facts) aboutUpdates() (open []Question) {
	for _, at := range f.Approvals.Updates(approval.Update.InDoubt) {
		update := f.Approvals.CutOff[at]
		text := advice.Describe(cause.Object{Kind: cause.Unconfirmed, Address: at}) + advice.Aside(f.why(at))
		open = append(open, Question{
			Key: updateKey(at, update), Address: at, Text: text + "; once you have checked the object, dismiss it", Blocks: update.HoldsUp(),
		})
	}
	return open
}

// aboutRanOnce asks about the failed Jobs that an apply would run again.
func (f Facts) aboutRanOnce() (open []Question) {
	for _, at := range f.Approvals.Updates(func(u approval.Update) bool { return u.RanOnce && !u.InDoubt() }) {
		if f.State.Instances != nil && !f.State.Tainted(at) {
			continue
		}
		text := advice.Describe(cause.Object{Kind: cause.RanOnce, Address: at}) + advice.Aside(f.why(at))
		open = append(open, Question{
			Key: updateKey(at, f.Approvals.CutOff[at]), Address: at, Blocks: f.mayHaveStoppedAt(at),
			Text: text + "; check what it has done; to have it run again, dismiss it; to keep it, untaint it with captf launch exec",
		})
	}
	return open
}

func (f Facts) mayHaveStoppedAt(address string) bool {
	objects, complete := f.stoppedBy()
	name, _ := f.nameOf(address)
	return !complete || slices.ContainsFunc(objects, func(o cause.Object) bool { return o.Address == name })
}

func (f Facts) aboutActions() (open []Question) {
	for _, a := range f.Approvals.Actions {
		if slices.ContainsFunc(open, func(q Question) bool { return q.Address == a.Action }) {
			continue
		}
		about := cause.Object{Kind: cause.Action, Address: a.Action}
		open = append(open, Question{
			Key: actionKey(a.Action, f.Approvals.Actions), Address: a.Action,
			Text:   advice.Describe(about) + "; check what it has done, finish it by hand, and dismiss it",
			Blocks: f.mayHaveStoppedAt(a.Action),
		})
	}
	return open
}

// keys returns the key of everything that is on record, whether or not it is a question now.
func (f Facts) keys() map[string]bool {
	all := map[string]bool{}
	for _, entries := range entriesOf(f.Journal) {
		all[createKey(entries)] = true
	}
	for at, update := range f.Approvals.CutOff {
		all[updateKey(at, update)] = true
	}
	for _, a := range f.Approvals.Actions {
		all[actionKey(a.Action, f.Approvals.Actions)] = true
	}
	return all
}

// IsIn reports whether the question about a create is still the same in this journal.
func (q Question) IsIn(j journal.Journal) bool { return createKey(entriesOf(j)[q.Address]) == q.Key }

// createKey covers all entries of an address, because a dismissal removes them all.
func createKey(entries []entry) string {
	parts := []string{"create"}
	for _, e := range entries {
		parts = append(parts, e.run, e.Address, cause.Mark(e.ImportID), e.LostSecret, fmt.Sprint(e.WithoutSecret), e.Undeletable)
	}
	return digest(parts...)
}

func updateKey(address string, update approval.Update) string {
	return digest("update", address, fmt.Sprint(update.Began))
}

func actionKey(address string, all []approval.Action) string {
	var triggers []string
	for _, a := range all {
		if a.Action == address {
			triggers = append(triggers, a.Resource+" "+a.Event)
		}
	}
	slices.Sort(triggers)
	return digest(append([]string{"action", address}, triggers...)...)
}

func digest(parts ...string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}
