// Package backup keeps copies of states in Secrets and restores them.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// [Store.Take] copies the chunks of a state as they are, before an operation that may change it and
// after every new serial. [Store.Prune] removes all but the newest [Keep] backups. [Store.List]
// lists the backups of an object and the rescue sets that its runs left when they could not save
// the state. [Store.Load] reads and checks a copy of either kind for a Job of op restore, and
// [copies.Set.CheckLineage] says whether it may replace the current state.
//
// An encrypted state is backed up too: copying it needs no key.
package backup

import (
	"github.com/captf/captf-runner/internal/state/copies"
)

// Keep is the number of complete backups of a state to keep, see [Store.Prune].
const Keep = copies.Keep

// Abandoned is the age from which an incomplete set is no longer considered to be still being
// written.
const Abandoned = copies.Abandoned

// Origin says who made a copy of a state.
type Origin = copies.Origin

// The origins of copies.
const (
	// Backup: a launcher or a runner copied the state from its backend.
	Backup = copies.Backup
	// Rescue: a runner could not save the state to its backend.
	Rescue = copies.Rescue
)

// Set is a copy of a state, stored in one or more Secrets. [copies.Set] describes its fields, such as Name, Serial and
// Lineage, and its methods Complete, Secrets and CheckLineage.
type Set = copies.Set

// Content is a copy of a state that was read and checked: its Source, its Summary, and whether it is Encrypted.
type Content = copies.Content

// ReplacedError is the cause of an error with the reason [state.Replaced]. Its Backup is the newest one with resources.
type ReplacedError = copies.ReplacedError

var (
	// ErrIncomplete means that some Secrets of a set are missing.
	ErrIncomplete = copies.ErrIncomplete
	// ErrLineage means that a copy has another lineage than the state that it would replace.
	ErrLineage = copies.ErrLineage
)
