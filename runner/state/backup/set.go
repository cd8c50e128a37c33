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

// Keep is the number of complete backups of a state to keep, see [Store.Prune]. It is 5.
const Keep = copies.Keep

// Abandoned is the age from which an incomplete set is no longer considered to be still being
// written. It is 15 minutes.
const Abandoned = copies.Abandoned

// Origin says who made a copy of a state.
type Origin string

// The origins of copies.
const (
	// Backup: a launcher or a runner copied the state from its backend.
	Backup Origin = Origin(copies.Backup)
	// Rescue: a runner could not save the state to its backend.
	Rescue Origin = Origin(copies.Rescue)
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

	// listed knows which of the Secrets exist.
	listed copies.Set
}

// setOf and [Set.inner] convert from and to the type of package copies. That package cannot use ours: the runner imports
// it, and must not link k8s.io/api/core.
func setOf(c copies.Set) Set {
	return Set{
		Name: c.Name, Origin: Origin(c.Origin), Serial: c.Serial, Lineage: c.Lineage, Digest: c.Digest, InputsHash: c.InputsHash,
		Owners: c.Owners, Time: c.Time, Parts: c.Parts, Cluster: c.Cluster, Empty: c.Empty, Forgotten: c.Forgotten, Size: c.Size,
		listed: c,
	}
}

func (s Set) inner() copies.Set {
	c := s.listed
	c.Name, c.Origin, c.Parts, c.Size = s.Name, copies.Origin(s.Origin), s.Parts, s.Size
	c.Serial, c.Lineage, c.Digest, c.InputsHash = s.Serial, s.Lineage, s.Digest, s.InputsHash
	c.Owners, c.Time, c.Cluster, c.Empty, c.Forgotten = s.Owners, s.Time, s.Cluster, s.Empty, s.Forgotten
	return c
}

// Complete reports whether all Secrets of the set exist. Only a complete set can be restored.
func (s Set) Complete() bool { return s.inner().Complete() }

// Secrets returns the names of the existing Secrets, in the order of their chunks. To restore the
// set, give a Job of op restore the values of [state.DataKey] as the files 0, 1, 2 and so on in the
// directory restore of its configuration.
func (s Set) Secrets() []string { return s.inner().Secrets() }

// CheckLineage returns [ErrLineage] if restoring the set would bring in an unexpected lineage. If the user has
// requested a lineage, which is passed in asked, the set must have that lineage. Otherwise the set must have the
// lineage of the current state. If there is no state, current is nil, and only a requested lineage is checked.
func (s Set) CheckLineage(current *state.Summary, asked string) error {
	return s.inner().CheckLineage(current, asked)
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

// ReplacedError says that the state has another lineage than the newest backup with resources, so the real state may
// have been erased. It is wrapped in an error with the reason [state.Replaced].
type ReplacedError struct {
	Namespace string
	// Lineage is the lineage of the current state.
	Lineage string
	// Backup is the newest backup with resources.
	Backup Set
}

// Error implements error.
func (e *ReplacedError) Error() string {
	return (&copies.ReplacedError{Namespace: e.Namespace, Lineage: e.Lineage, Backup: e.Backup.inner()}).Error()
}

var (
	// ErrIncomplete means that some Secrets of a set are missing.
	ErrIncomplete = copies.ErrIncomplete
	// ErrLineage means that a copy has another lineage than the state that it would replace.
	ErrLineage = copies.ErrLineage
)
