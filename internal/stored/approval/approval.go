// Package approval is the stored format of what has become of a stack's approvals: which are used up, and how
// far the apply of the last one has got.
//
// The runner writes the record, and captf only ends an approval, a wait or a doubt in it. Like the history, it outlives a destroy.
package approval

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Ledger belongs to one state. In the zero value no approval has been used.
type Ledger struct {
	// Used has the first digits of the hashes that approve no new apply.
	Used []string `json:"used,omitempty"`
	// Generation counts how often Used was full and has been emptied. Each generation has hashes of its own.
	Generation int `json:"generation,omitempty"`
	// Last is nil until an approved apply has begun.
	Last *Apply `json:"last,omitempty"`
	// CutOff has the updates that were not seen to succeed, by address, also those of applies without an approval.
	// They stay until an apply succeeds, and longer if they are [Update.InDoubt].
	CutOff map[string]Update `json:"cutOff,omitempty"`
	// Actions has the Terraform actions whose change has begun, and that were not seen to end. One that has failed
	// stays until a run has ended with that. They are lost if an older program writes the record.
	Actions []Action `json:"actions,omitempty"`
}

// Apply is an approved apply or destroy that has begun. It may take several runs.
type Apply struct {
	// Hashes has each form of the approved hash. The first is the form that a plan reports.
	Hashes []string `json:"hashes"`
	// Content is the hash that the plan would have had in an empty record.
	Content string    `json:"content"`
	Began   time.Time `json:"began"`
	// Summary counts the changes of the whole plan, for people.
	Summary string `json:"summary"`
	// Scope is a digest of the operation, and of the flags that say what it plans.
	Scope string `json:"scope"`
	// Root is a digest by which a run without the key of the hash recognises the root.
	Root string `json:"root"`
	// Run identifies the newest run that has begun to carry the plan out.
	Run      string   `json:"run"`
	Progress Progress `json:"progress"`
	// State has the lineage and the serial that the last run has left. It is empty while a run may write the
	// state, and so after a kill.
	State string `json:"state,omitempty"`

	Succeeded bool `json:"succeeded,omitempty"`
	// EndedBy names what has ended the approval before it succeeded, such as "a cancel".
	EndedBy string `json:"endedBy,omitempty"`
}

// Unfinished reports whether the approval still covers the rest of its plan. The apply may be nil.
func (a *Apply) Unfinished() bool { return a != nil && !a.Succeeded && a.EndedBy == "" }

// ApprovedBy reports whether hash is a form of the apply's hash. The apply may be nil.
func (a *Apply) ApprovedBy(hash string) bool {
	return a != nil && slices.ContainsFunc(a.Hashes, func(form string) bool { return digits(form) == digits(hash) })
}

// digits leaves out the prefix, because a hash has another one for an older launcher.
func digits(hash string) string {
	_, hex, _ := strings.Cut(hash, ":")
	return hex
}

func shortened(hash string) string { return fmt.Sprintf("%.16s", digits(hash)) }

// Clone returns a record whose fields, and whose last apply's fields, can be set without changing r.
func (r *Ledger) Clone() Ledger {
	clone := Ledger{Used: slices.Clone(r.Used), Generation: r.Generation, CutOff: maps.Clone(r.CutOff), Actions: slices.Clone(r.Actions)}
	if r.Last != nil {
		clone.Last = new(*r.Last)
	}
	return clone
}

// maxUsed keeps the record small, since an apply writes it many times.
const maxUsed = 512

// IsUsed reports whether a hash of this generation approves no new apply.
func (r *Ledger) IsUsed(hash string) bool { return slices.Contains(r.Used, shortened(hash)) }

// Use notes that these hashes approve no new apply.
func (r *Ledger) Use(hashes ...string) {
	for _, hash := range hashes {
		if hash != "" && !r.IsUsed(hash) {
			r.Used = append(r.Used, shortened(hash))
		}
	}
}

// Release undoes [Ledger.Use].
func (r *Ledger) Release(hashes ...string) {
	for _, hash := range hashes {
		r.Used = slices.DeleteFunc(r.Used, func(used string) bool { return used == shortened(hash) })
	}
}

// Unused returns the hash by which a plan is approved now, given the hash of its content. The two are the same
// until that hash has been used, so an approval from a runner without a record holds.
func (r *Ledger) Unused(hash string) string {
	if r.Generation > 0 {
		hash = r.derive(hash)
	}
	for r.IsUsed(hash) {
		hash = r.derive(hash)
	}
	return hash
}

func (r *Ledger) derive(hash string) string {
	return fmt.Sprintf("p3:%x", sha256.Sum256(fmt.Appendf(nil, "%d %s", r.Generation, digits(hash))))
}

// Begin uses an approval, which takes the place of the last one. It gives up the updates that have held up an apply,
// because each plan that is made after an update was cut off names that update to its reviewer.
func (r *Ledger) Begin(a Apply) {
	if len(r.Used) >= maxUsed {
		r.Generation++
		r.Used = nil
	}
	r.Use(a.Hashes...)
	r.Last = &a
	for _, at := range r.Updates(func(u Update) bool { return u.HeldUp != "" }) {
		r.NoteWait(at, GivenUp)
	}
}

// End ends the approval of an unfinished apply, if there is one. cause becomes [Apply.EndedBy].
func (r *Ledger) End(cause string) {
	if r.Last.Unfinished() {
		r.Last.EndedBy = cause
		r.Last.Progress = Progress{}
	}
}
