package recovery

import (
	"encoding/json"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/journal"
)

// acceptedImports has the attempts whose objects enter the state, with what an import does not record.
type acceptedImports struct {
	attempts     []*attempt
	dependencies map[string][]string
	settings     map[string]map[string]json.RawMessage
	tainted      map[string]bool   // only a new create can finish them
	replaced     map[string]string // the argument for which an apply will replace the object, if any
	renamed      []*attempt        // the journal lacks the ID of their objects, or what is wrong with them
}

// accept notes that these attempts have their objects.
func (w *worklist) accept(passed []*attempt, p importPlan) acceptedImports {
	in := acceptedImports{attempts: passed, dependencies: map[string][]string{}, tainted: map[string]bool{}, replaced: map[string]string{}}
	in.settings = map[string]map[string]json.RawMessage{}
	for _, a := range passed {
		imported := p.changes[a.Address]
		a.Provisioning = a.Provisioning || (a.cutOff() && imported.Provisioned)
		if a.Provisioning || a.cutOff() {
			defect := a.defect(imported, p.statuses[a.Address])
			// Only a destroy takes such a successor. The taint protects the predecessor if an apply follows after all.
			a.tainted = defect != "" || a.endangersPredecessor(imported, p.statuses[a.Address])
			a.Undeletable = undeletable(a.kind(), defect, imported.After) // its settings enter the state
		}
		a.unfinished = a.cutOff() && !a.tainted
		in.dependencies[a.Address] = a.parents
		in.tainted[a.Address] = a.tainted
		in.settings[a.Address] = imported.Settings
		if len(imported.Replacing) > 0 {
			in.replaced[a.Address] = imported.Replacing[0]
		}
		id := imported.Before.ID()
		if a.inFlight() {
			a.made[a.Address] = id
		}
		if id != "" && (id != a.ID || a.Undeletable != "" || a.DestroyOnly) {
			a.ID = id
			in.renamed = append(in.renamed, a)
		}
	}
	return in
}

// recordIDs writes the IDs to the journal before the push. If this run is killed, the next one then knows the
// objects, whether the state has them or not.
func (in acceptedImports) recordIDs(j *journal.Journal) {
	for _, a := range in.renamed {
		for _, run := range j.Runs {
			for i := range run.Entries {
				e := &run.Entries[i]
				if run.ID == a.run && e.Address == a.Address {
					e.Status = journal.Created
					e.ID = a.ID
					e.Provisioning = a.Provisioning
					e.Search = false
					e.Unseen = false
					e.Undeletable = a.Undeletable
					e.LostSecret = a.LostSecret
					if a.inFlight() {
						e.Began = a.earliest() // a start time marks the create as cut off
					}
				}
			}
		}
	}
}

func (in acceptedImports) mark(doc *tfstate.Document) {
	doc.Depend(in.dependencies)
	doc.Set(in.settings)
	doc.Taint(in.tainted)
	doc.PutBack()
}
