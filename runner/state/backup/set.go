// Package backup keeps copies of states in Secrets and restores them.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// [Store.Take] copies the chunks of a state as they are, before an operation that may change it and
// after every new serial. [Store.Prune] removes all but the newest [Keep] backups. [Store.List]
// lists the backups of an object and the rescue sets that its runs left when they could not save
// the state. [Store.Load] reads and checks a copy of either kind for a Job of op restore, and
// [Set.CheckLineage] says whether it may replace the current state.
//
// An encrypted state is backed up too: copying it needs no key.
package backup

import (
	"time"

	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/runner/state"
)

// Keep is the number of complete backups of a state to keep, see [Store.Prune].
const Keep = copies.Keep

// Abandoned is the age from which an incomplete set is no longer considered to be still being
// written.
const Abandoned = copies.Abandoned

// Origin says who made a copy of a state.
type Origin string

// The origins of copies.
const (
	// Backup: a launcher or a runner copied the state from its backend.
	Backup = Origin(copies.Backup)
	// Rescue: a runner could not save the state to its backend.
	Rescue = Origin(copies.Rescue)
)

// Set is a copy of a state, stored in one or more Secrets.
type Set struct {
	// Name is the name of the first Secret, even if that Secret is missing.
	Name   string
	Origin Origin
	// Serial is the serial of the state.
	Serial uint64
	// Lineage is the lineage of the state.
	Lineage string
	// Digest is the hex SHA-256 of the decompressed state.
	Digest string
	// InputsHash is the inputs hash that the state had, empty if it is not known. A restore puts it
	// back on the state. Without it, an apply is due after the restore.
	InputsHash string
	// Owners has the UIDs of the objects that owned the state.
	Owners []string
	// Time is when the copy was made or last renewed, by the clock of whoever did that.
	Time time.Time
	// Parts is the number of Secrets that the complete set has.
	Parts int
	// Cluster is the value of the set's cluster label, empty if there is none.
	Cluster string
	// Empty is true if the state is encrypted but known to have no resources, see
	// [Store.MarkEmpty].
	Empty bool
	// Forgotten is true if the state was given up with captf state forget. The set can still be restored, but
	// it does not show that a state is lost or replaced.
	Forgotten bool
	// Size is the total size of the existing Secrets in bytes of compressed state.
	Size int64

	read copies.Set // the set as package copies has read it, which also knows which Secrets exist
}

func setOf(c copies.Set) Set {
	return Set{
		Name: c.Name, Origin: Origin(c.Origin), Serial: c.Serial, Lineage: c.Lineage, Digest: c.Digest, InputsHash: c.InputsHash, Owners: c.Owners,
		Time: c.Time, Parts: c.Parts, Cluster: c.Cluster, Empty: c.Empty, Forgotten: c.Forgotten, Size: c.Size, read: c,
	}
}

// stored converts the set back to the type of package copies. It takes the fields that this package's functions rely on
// from s, because a caller may have set them.
func (s Set) stored() copies.Set {
	c := s.read
	c.Name, c.Origin, c.Parts = s.Name, copies.Origin(s.Origin), s.Parts
	c.Lineage, c.Digest, c.Forgotten = s.Lineage, s.Digest, s.Forgotten
	return c
}

// Complete reports whether all Secrets of the set exist. Only a complete set can be restored.
func (s Set) Complete() bool { return s.stored().Complete() }

// Secrets returns the names of the existing Secrets, in the order of their chunks. To restore the
// set, give a Job of op restore the values of [state.DataKey] as the files 0, 1, 2 and so on in the
// directory restore of its configuration.
func (s Set) Secrets() []string { return s.stored().Secrets() }

// CheckLineage returns an error that matches [ErrLineage] if the set must not replace the current state because its
// lineage differs. The summary of the current state is nil if there is no state or it cannot be read.
//
// The second argument is empty, or is a lineage that a person has asked for by name. A set of that lineage may then
// replace any state, and a set of any other lineage may replace none.
func (s Set) CheckLineage(current *state.Summary, asked string) error {
	return s.stored().CheckLineage(current, asked)
}

// Content is a copy of a state that was read and checked.
type Content struct {
	// Source has the chunks of the copy, named like those of the state itself.
	Source state.Source
	// Summary describes the state. For an encrypted state it lacks outputs and resources.
	Summary *state.Summary
	// Encrypted is true if the state is encrypted.
	Encrypted bool
}

// ReplacedError is the cause of an error with the reason [state.Replaced].
type ReplacedError struct {
	Namespace string
	// Lineage is the lineage of the current state.
	Lineage string
	// Backup is the newest backup with resources.
	Backup Set
}

// Error implements error.
func (e *ReplacedError) Error() string {
	return (&copies.ReplacedError{Namespace: e.Namespace, Lineage: e.Lineage, Backup: e.Backup.stored()}).Error()
}

var (
	// ErrIncomplete means that some Secrets of a set are missing.
	ErrIncomplete = copies.ErrIncomplete
	// ErrLineage means that a copy has another lineage than the state that it would replace.
	ErrLineage = copies.ErrLineage
)
