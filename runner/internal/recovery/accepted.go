package recovery

import (
	"encoding/json"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
)

// acceptedImports has the attempts whose objects enter the state, with what an import does not record.
type acceptedImports struct {
	attempts     []*attempt
	dependencies map[string][]string
	settings     map[string]map[string]json.RawMessage
	marks        map[string][]string
	tainted      map[string]bool   // only a new create can finish them
	replaced     map[string]string // the argument for which an apply will replace the object, if any
	renamed      []*attempt        // the journal lacks the ID of their objects, or what is wrong with them
}

// accept notes that these attempts have their objects.
func (w *worklist) accept(passed []*attempt, p importPlan) acceptedImports {
	in := acceptedImports{attempts: passed, dependencies: map[string][]string{}, tainted: map[string]bool{}, replaced: map[string]string{}}
	in.settings, in.marks = map[string]map[string]json.RawMessage{}, map[string][]string{}
	for _, a := range passed {
		change := p.changes[a.address]
		made := a.describe(change, p.statuses[a.address])
		a.become(outcome{kind: imported, object: made})
		in.dependencies[a.address] = a.parents
		in.tainted[a.address] = made.tainted
		in.settings[a.address], in.marks[a.address] = change.Settings, change.Marks
		if len(change.Replacing) > 0 {
			in.replaced[a.address] = change.Replacing[0]
		}
		// A namespace that was imported for its name or its age may be somebody else's, so it proves nothing inside it.
		if a.inFlight() && !a.byName && !a.metadata.ByProvider {
			a.made[a.address] = made.id
		}
		isNews := made.id != a.entry.ID || made.undeletable != "" || made.lostSecret != ""
		if made.id != "" && isNews && !a.mayBeTwin { // after a second kill, its tags or its age have to prove it again
			in.renamed = append(in.renamed, a)
		}
	}
	return in
}

// describe returns what a plan shows about the object that it has imported for the attempt.
func (a *attempt) describe(change object.Change, status provider.Status) provenObject {
	made := a.outcome.object
	made.id = change.Before.ID()
	made.found = a.searched() || a.inFlight()
	if a.byName && made.id != "" { // without an ID it cannot count as made, and no later run could find it in the state
		made.adoptedAs = a.offer.ImportID
	}
	made.provisioning = a.entry.Provisioning || (a.cutOff() && change.Provisioned)
	if made.provisioning || a.cutOff() {
		defect := a.defect(change, status)
		// Only a destroy takes such a successor. The taint protects the predecessor if an apply follows after all.
		made.tainted = defect != "" || a.endangersPredecessor(change, status)
		made.undeletable = undeletable(a.kind(), defect, change.After) // its settings enter the state
	}
	if a.cutOff() {
		made.cutOffAt = a.earliest()
		made.unfinished = !made.tainted && !a.byName && !a.mayBeTwin // the warning of those advises --replace
	}
	return made
}

// recordIDs writes the IDs to the journal before the push. If this run is killed, the next one then knows the
// objects, whether the state has them or not.
func (in acceptedImports) recordIDs(j *journal.Journal) {
	for _, a := range in.renamed {
		for _, run := range j.Runs {
			for i, e := range run.Entries {
				if run.ID == a.run && e.Address == a.address {
					f := a.finding
					f.entry = e // a person may have repeated an --import meanwhile, which accepts a lost secret
					run.Entries[i] = f.encode()
					run.Entries[i].DestroyOnly = false // if the push fails, that mark would say that the object is destroyed
				}
			}
		}
	}
}

func (in acceptedImports) mark(doc *tfstate.Document) {
	doc.Depend(in.dependencies)
	doc.Set(in.settings)
	doc.MarkSensitive(in.marks)
	doc.Taint(in.tainted)
	doc.PutBack()
}
