// Package store is what the state server is built on: small named records with two primitives,
// create-if-absent ([Store.Create]) and compare-and-swap on an opaque revision ([Store.Swap]).
// Every rule about locks, serials and history is written once, on top of them, in package statesrv.
//
// A controller does not need this package.
//
// An engine is an implementation of [Store].
// Packages dir and memory are engines that need nothing else; s3 and kubernetes are engines that
// several machines can share. Package storetest is the test suite for all of them. [Prove] tests at
// startup that an engine enforces its conditions among concurrent writers.
//
// # Keys
//
// A key is one to [MaxSegments] segments joined by "/". A segment consists of letters, digits, ".",
// "_", "-" and "%", does not start with a dot, and has at most [MaxSegment] bytes. [CheckKey]
// enforces this.
//
// # Optional abilities
//
// An engine may also be
//   - an [Opener], which streams values,
//   - a [Log], which appends lines,
//   - a [Plain], which keeps convenience files for people next to the records,
//   - a [Sole], which knows whether other processes use it,
//   - a [Placed], which knows whether it was removed,
//   - a [Seeker], which can start a listing after a name,
//   - a [Keeper], which has a cheaper way to create what is never swapped,
//   - a [Reserver], which reserves room for a swap, or
//   - a [Many], which is served by several servers.
//
// Use [Open], [Keep], [Reserve] and [LogOf]: they also work with engines that lack the ability.
package store

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"iter"
)

// Revision identifies one value of a record. Revisions can only be compared for equality.
type Revision string

// RevisionOf returns the digest of a value, as the revision for an engine that has no other.
func RevisionOf(data []byte) Revision {
	sum := sha256.Sum256(data)
	return Revision(hex.EncodeToString(sum[:]))
}

// Record is a value and the revision needed to swap it.
type Record struct {
	Data     []byte
	Revision Revision
}

var (
	// ErrNotFound is returned by Get, Open and Swap if there is no record.
	ErrNotFound = errors.New("record not found")
	// ErrExists is returned by Create if there is a record already.
	ErrExists = errors.New("record exists")
	// ErrConflict is returned by Swap if the record is no longer at the given revision: another
	// writer won.
	ErrConflict = errors.New("record was changed by another writer")
	// ErrUnknown is returned by Create and Swap if the answer was lost, so the write may or may not have happened. To
	// find out, read the record back, and look for the unique ID that you have put into its value.
	ErrUnknown = errors.New("outcome of the write is unknown")
	// ErrKey is returned for a key that CheckKey refuses.
	ErrKey = errors.New("invalid key")
	// ErrCursor is returned by a log for a cursor that it did not issue.
	ErrCursor = errors.New("invalid cursor")
)

// Store keeps records. All methods are safe for concurrent use, and by several processes if the
// engine says so. Once Create or Swap returns nil, the record is durable. Each write must have a
// unique value (put a fresh random ID in it), because equal bytes may have equal revisions.
type Store interface {
	// Get returns the record, read from the primary copy, or ErrNotFound.
	Get(ctx context.Context, key string) (Record, error)
	// Create creates the record. It returns ErrExists if there is one already.
	Create(ctx context.Context, key string, data []byte) (Revision, error)
	// Swap replaces the record if it is at revision old. It returns ErrConflict if it is at another
	// one, and ErrNotFound if there is no record.
	Swap(ctx context.Context, key string, old Revision, data []byte) (Revision, error)
	// List yields the segments directly below dir ("" is the top), each once, in ascending order. It is for display,
	// cleanup and finding damage. Only Create and Swap may decide between concurrent writers.
	List(ctx context.Context, dir string) iter.Seq2[string, error]
	// Remove deletes a record, and returns nil if there is none. It is for cleaning up records that
	// nothing refers to, never for decisions.
	Remove(ctx context.Context, key string) error
}
