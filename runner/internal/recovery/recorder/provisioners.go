package recorder

import (
	"maps"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/stored/journal"
)

// While a provisioner runs, any save of the state shows its object as complete. So the runtime is held at the start of
// a provisioner until the stored journal marks that object as provisioning. With count or for_each, every instance
// would wait for a write of its own.
//
// To avoid that, while the provisioners of a resource are running, a busy journal marks its other instances in advance.
// An early mark does no harm to an instance whose create has not begun, because marks count only for objects in the
// state. Only logical resources, such as terraform_data, are marked in advance: a recovery can repeat those, but would
// have to replace a real object.

// markAheadTime is how long the other instances of a resource are still marked in advance after one of its provisioners
// has run. It covers the saves of the state between two provisioners.
const markAheadTime = time.Second

// provisionerMarks knows which provisioners may start without a write of the journal.
type provisionerMarks struct {
	lastRan map[string]time.Time // when a provisioner was last running, by the address of its resource without keys
	stored  map[string]bool      // the addresses that both the stored journal and any write under way mark
}

// prepare marks instances in advance, in a snapshot that is about to be written.
func (m *provisionerMarks) prepare(run *journal.Run) {
	if len(m.lastRan) == 0 {
		return
	}
	for at := range markedIn(run.Entries) {
		m.noteRunning(at)
	}
	for i, e := range run.Entries {
		if run.Busy && mayMarkAhead(e) && time.Since(m.lastRan[address.WithoutKeys(e.Address)]) < markAheadTime {
			run.Entries[i].Provisioning = true
		}
	}
	next := markedIn(run.Entries)
	maps.DeleteFunc(m.stored, func(at string, _ bool) bool { return !next[at] })
}

func (m *provisionerMarks) noteRunning(at string) { m.lastRan[address.WithoutKeys(at)] = time.Now() }

// mayMarkAhead reports whether an entry may be marked in advance. A replacement may not, if a recovery could not tell
// its new object from the old one.
func mayMarkAhead(e journal.Entry) bool {
	return e.StateOnly() && e.Status != journal.Created && !e.Failed && !e.Stopped && (!e.Replaces || e.OldID != "")
}

func markedIn(entries []journal.Entry) map[string]bool {
	marked := map[string]bool{}
	for _, e := range entries {
		if e.Provisioning {
			marked[e.Address] = true
		}
	}
	return marked
}

// seeProvisioner holds the runtime at the start of a provisioner, unless the stored journal marks its object.
func (r *recording) seeProvisioner(at string) {
	if i, known := r.index[at]; !known || !r.entries[i].Provisioning { // as for a destroy-time provisioner
		return
	}
	r.marks.noteRunning(at)
	if !r.marks.stored[at] {
		r.writeAhead()
	}
}

// noteMarks remembers the marks of the entries that the stored journal is known to have.
func (r *recording) noteMarks(stored []journal.Entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.marks.stored = markedIn(stored)
}
