// Package journal defines the recovery journal: what runs have created, or may have, that no saved
// state records. A run keeps its part up to date while it works, and removes it after a clean end.
// The next run recovers from what is left; docs/reference/recovery.md says how.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// Updates and deletes have no entries. An approved apply keeps them with its progress.
//
// Start with a [Handle] on a [Store].
package journal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/state/address"
)

// Version is the version of the format that this package reads and writes.
const Version = 1

// Journal belongs to one state. The zero value has nothing to recover.
type Journal struct {
	Version int   `json:"version"`
	Runs    []Run `json:"runs"` // oldest first
}

// Run is what one run has recorded.
type Run struct {
	ID      string    `json:"id"`
	Started time.Time `json:"started"`
	// LastWrite is when the run last wrote this record, and so was still alive. Older runners do not set it.
	LastWrite time.Time `json:"lastWrite,omitzero"`
	// Lineage and Lock are those of the state while the run worked, as far as it could see them.
	Lineage string `json:"lineage,omitempty"`
	Lock    string `json:"lock,omitempty"`
	// Trusted is the version of the state while nobody can have applied since this run died. The run that releases Lock
	// sets it, and recoveries and refreshes keep it current. An older program drops it, and a recovery then only asks more.
	Trusted StateVersion `json:"trusted,omitzero"`
	// Busy is true if further changes were being batched, so a Planned entry may be out of date.
	Busy bool `json:"busy,omitempty"`
	// SavesEach is true while the runtime saves its state after every resource, and so before a dependent begins. An
	// older runner drops it, and a recovery then only asks about more objects.
	SavesEach bool `json:"savesEach,omitempty"`
	// Rescue is where the run has put a state that its backend did not take.
	Rescue string `json:"rescue,omitempty"`
	// Copy is the state before the run, if its runtime may tear a state by writing several Secrets.
	Copy Copy `json:"copy,omitzero"`
	// Torn is true if damage to the state is this run's, whoever holds the lock.
	Torn    bool    `json:"torn,omitempty"`
	Entries []Entry `json:"entries,omitempty"`
	// Inputs is a hash of ID and of the root's files and variables. If those have changed, a plan no
	// longer shows what the run was creating.
	Inputs string `json:"inputs,omitempty"`
	// Files is the same for the files that the root reads by a literal path, if there are any.
	Files string `json:"files,omitempty"`
	// Refreshed is true once a later run may have saved newer values of the data sources.
	Refreshed bool `json:"refreshed,omitempty"`
	// Triggers has digests of objects as the state had them before the run, by address, if an entry is Triggered. It has the
	// objects whose change has ended, and the StateOnly ones whose change is planned. One that the state lacked has "".
	Triggers map[string]string `json:"triggers,omitempty"`
	// Made has the IDs of objects that the run has created and that have left Entries, by address. It is
	// kept while an entry is to be searched for: an object inside one of these is new.
	Made map[string]string `json:"made,omitempty"`
	// Receipts prove that creates without an ID have made their objects. They are kept as long as Made.
	Receipts []Receipt `json:"receipts,omitempty"`
}

// StateVersion identifies one version of a state.
type StateVersion struct {
	Serial  uint64 `json:"serial"`
	Lineage string `json:"lineage"`
}

// Receipt is a call that a cloud has accepted, and that creates an object. It comes from a provider's log,
// which does not say for which resource the call was made.
type Receipt struct {
	Provider string `json:"provider"` // the word that its resource types start with
	// Type is the resource type if the log names it, and otherwise the cloud's word for the kind of object.
	Type string `json:"type"`
	// Identifiers are the attributes of the object that the call names, by their path in a state. An empty
	// one is not set. There are none if the log hides them.
	Identifiers map[string]string `json:"identifiers,omitempty"`
}

// Copy identifies the content of the Secrets that naming.PreRunSecret names.
type Copy struct {
	Parts  int    `json:"parts"`
	Digest string `json:"digest"` // hex SHA-256 of their data
}

// Entry is the creation of one object.
type Entry struct {
	Address string `json:"address"`
	Status  Status `json:"status"`
	ID      string `json:"id,omitempty"` // as the provider reported it
	// ImportID is given by a person, or by a run with --adopt-by-name. It may yield an object with any ID.
	ImportID string `json:"importID,omitempty"`
	// ByName is true if such a run has given it. An older program drops that, and the ID then counts as a person's.
	ByName bool `json:"byName,omitempty"`
	// Unseen is true for an Unknown entry that was only Planned. Most of those never began.
	Unseen bool `json:"unseen,omitempty"`
	// Provisioning is true while its provisioners run. Terraform may save it as complete meanwhile. It is also true once
	// a failed action has tainted the object.
	Provisioning bool `json:"provisioning,omitempty"`
	// Replaces is true if the address had an object before. OldID is its ID, if that was seen.
	Replaces bool   `json:"replaces,omitempty"`
	OldID    string `json:"oldID,omitempty"`
	// DeletesFirst is true if the old object is gone by the time that the new one is begun.
	DeletesFirst bool `json:"deletesFirst,omitempty"`
	// Triggered is true if replace_triggered_by has asked for the replacement. Owed is true once a recovery has seen
	// that no plan would show it again.
	Triggered bool `json:"triggered,omitempty"`
	Owed      bool `json:"owed,omitempty"`
	// Began is when a creation that has not ended was begun. Failed is true if it had an error.
	Began  time.Time `json:"began,omitzero"`
	Failed bool      `json:"failed,omitempty"`
	// Stopped is true if a request to stop the run has cancelled the creation. The runtime has then saved its
	// object as tainted, if the provider knew the ID by that time.
	Stopped bool `json:"stopped,omitempty"`
	// Lasted is true in some stored journals for a creation that ran for three seconds without an error.
	//
	// Deprecated: That proves nothing, so it is neither set nor read.
	Lasted bool `json:"lasted,omitempty"`
	// Search is true for an Unknown entry whose object the next apply or destroy still looks for.
	Search bool `json:"search,omitempty"`
	// Searched is true once a recovery has looked for it, and has found nothing that a run must stop for.
	Searched bool `json:"searched,omitempty"`
	// RepeatID is set once a recovery has let an apply repeat the create. The entry stays until the state has that ID.
	RepeatID string `json:"repeatID,omitempty"`
	// GoesWith is the address of a parent whose delete a destroy was about to send. That removes this object too.
	GoesWith string `json:"goesWith,omitempty"`
	// Undeletable says what a half-made object lacks, and which argument rules out its replacement. No run changes
	// resources while the state has that object as tainted.
	Undeletable string `json:"undeletable,omitempty"`
	// LostSecret is an attribute that the root needs and that an import leaves empty. A run sets it when it asks about
	// the object. WithoutSecret is true if a person has given an ImportID since, and so has accepted the loss.
	LostSecret    string `json:"lostSecret,omitempty"`
	WithoutSecret bool   `json:"withoutSecret,omitempty"`
	// DestroyOnly is true once the state has the object without its LostSecret, which a destroy does not need. No
	// other run changes resources while the state has that object.
	DestroyOnly bool `json:"destroyOnly,omitempty"`
}

// Status is how far a creation got.
type Status string

// The statuses.
const (
	Planned Status = "planned" // it was not seen to begin
	Started Status = "started" // it has begun
	Created Status = "created" // the object exists
	Unknown Status = "unknown" // the object may exist outside the state
)

// stateOnly has the prefixes of the types that manage no infrastructure, or only files that are
// simply written again. None may be imported: random_password would take its ID for the password.
var stateOnly = []string{"terraform_data.", "null_", "random_", "tls_", "time_", "local_", "archive_", "template_", "cloudinit_"}

// StateOnly reports whether the object lives only in the state, so that it can be made again. Its ID
// may be the generated value itself, and must not be shown.
func (e Entry) StateOnly() bool {
	resource := address.InModule(e.Address)
	return slices.ContainsFunc(stateOnly, func(prefix string) bool { return strings.HasPrefix(resource, prefix) })
}

// PublicID returns the ID that may be shown, which is empty for a StateOnly object.
func (e Entry) PublicID() string {
	if e.StateOnly() {
		return ""
	}
	return cmp.Or(e.ImportID, e.ID)
}

// Begun reports whether the creation was seen to begin.
func (e Entry) Begun() bool { return e.Status != Planned && !e.Unseen }

// InDoubt reports whether the journal cannot tell if the object of an entry exists, once the run is dead.
func (r Run) InDoubt(e Entry) bool { return e.Status != Created && (e.Status != Planned || r.Busy) }

// BegunFirst returns the entries in the order in which to look for their objects.
func (r Run) BegunFirst() []Entry {
	var begun, rest []Entry
	for _, e := range r.Entries {
		if e.Begun() {
			begun = append(begun, e)
		} else {
			rest = append(rest, e)
		}
	}
	return append(begun, rest...)
}

// Empty reports whether the run has nothing to tell.
func (r Run) Empty() bool { return r.Rescue == "" && r.Copy == Copy{} && len(r.Entries) == 0 }

// Pending reports whether the next run has work to do, and not just Unknown entries to name.
func (j Journal) Pending() bool {
	return slices.ContainsFunc(j.Runs, func(r Run) bool {
		return r.Rescue != "" || r.Copy != Copy{} || slices.ContainsFunc(r.Entries, func(e Entry) bool { return e.Status != Unknown || e.Search || e.Triggered })
	})
}

// Searchable reports whether the next apply or destroy looks for an object that was being created.
func (j Journal) Searchable() bool {
	return slices.ContainsFunc(j.Runs, func(r Run) bool { return slices.ContainsFunc(r.Entries, r.Searchable) })
}

// Searchable reports whether a run looks for the object of an entry, if the state has room for it.
func (r Run) Searchable(e Entry) bool {
	return r.InDoubt(e) && !e.StateOnly() && (e.Status != Unknown || e.Search)
}

// Mender returns the run whose Copy may replace a damaged state, or nil. staleLock is the lock that a
// dead holder still has, if any: it proves that nobody has written since.
func (j Journal) Mender(staleLock string) *Run {
	for i, r := range slices.Backward(j.Runs) {
		if r.Copy != (Copy{}) && (r.Torn || r.Lock != "" && r.Lock == staleLock) {
			return &j.Runs[i]
		}
	}
	return nil
}

// Put adds a run, or replaces the one with its ID.
func (j *Journal) Put(run Run) {
	if i := slices.IndexFunc(j.Runs, func(r Run) bool { return r.ID == run.ID }); i >= 0 {
		j.Runs[i] = run
	} else {
		j.Runs = append(j.Runs, run)
	}
}

// SetImportID makes the next apply or destroy import the newest entry of an address by this ID. It
// returns false if there is none.
func (j *Journal) SetImportID(address, id string) bool {
	for _, r := range slices.Backward(j.Runs) {
		if i := slices.IndexFunc(r.Entries, func(e Entry) bool { return e.Address == address }); i >= 0 {
			e := &r.Entries[i]
			e.Status, e.ImportID, e.Unseen, e.Search = Created, id, false, false
			e.WithoutSecret = e.LostSecret != ""
			e.DestroyOnly, e.ByName = false, false
			return true
		}
	}
	return false
}

// Dismiss removes the entries that match, and returns their number.
func (j *Journal) Dismiss(match func(Entry) bool) (n int) {
	for i, r := range j.Runs {
		j.Runs[i].Entries = slices.DeleteFunc(r.Entries, match)
		n += len(r.Entries) - len(j.Runs[i].Entries)
	}
	return n
}
