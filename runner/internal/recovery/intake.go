package recovery

import (
	"github.com/captf/captf-runner/runner/internal/tfstate"
	"github.com/captf/captf-runner/runner/journal"
)

// intake has the claims whose objects enter the state, with what an import does not record.
type intake struct {
	claims       []*claim
	dependencies map[string][]string
	tainted      map[string]bool   // their provisioners have not run to the end
	replaced     map[string]string // the argument for which an apply will replace the object, if any
	renamed      []*claim          // the journal has no ID for their objects, or another
}

// intake notes that these claims have their objects.
func (d *docket) intake(passed []*claim, t trial) intake {
	in := intake{claims: passed, dependencies: map[string][]string{}, tainted: map[string]bool{}, replaced: map[string]string{}}
	for _, c := range passed {
		imported, cutOff := t.changes[c.Address], c.inFlight() || !c.Began.IsZero()
		c.Provisioning = c.Provisioning || cutOff && imported.Provisioned
		in.dependencies[c.Address], in.tainted[c.Address] = d.graph.Dependencies(c.Address), c.Provisioning
		if len(imported.Replacing) > 0 {
			in.replaced[c.Address] = imported.Replacing[0]
		}
		id := imported.Before.ID()
		if c.inFlight() {
			c.made[c.Address] = id
		}
		if id != c.ID && id != "" {
			c.ID, in.renamed = id, append(in.renamed, c)
		}
	}
	return in
}

// note tells the journal the IDs ahead of the push. If this run is killed, the next one then knows the
// objects, whether the state has them or not.
func (in intake) note(j *journal.Journal) {
	for _, c := range in.renamed {
		for _, run := range j.Runs {
			for i := range run.Entries {
				if e := &run.Entries[i]; run.ID == c.run && e.Address == c.Address {
					e.Status, e.ID, e.Provisioning, e.Search, e.Unseen = journal.Created, c.ID, c.Provisioning, false, false
				}
			}
		}
	}
}

func (in intake) mark(doc *tfstate.Document) {
	doc.Depend(in.dependencies)
	doc.Taint(in.tainted)
}
