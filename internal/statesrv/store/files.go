package store

import (
	"context"
)

// Plain is a store that can also keep ordinary files next to its records, as convenience copies for people to read.
// These files are not authoritative, and can be rebuilt from the records at any time.
type Plain interface {
	// Files runs fn with the files of directory dir while no other process that uses the store can
	// do the same. fn must not call Swap on a key of dir. It returns [ErrNotFound] if there is no
	// such directory.
	Files(ctx context.Context, dir string, fn func(Files) error) error
}

// Files are the plain files of one directory. Writes do not wait for the disk, so they add little
// to a request.
type Files interface {
	// Tail returns at most the last n bytes of a file, or nil if there is no such file.
	Tail(name string, n int64) ([]byte, error)
	// Put replaces a whole file: a reader sees either the old or the new bytes.
	Put(name string, data []byte) error
	// Link replaces the file name with a hard link to another file (from), whose path is relative to the directory. It
	// makes that file read-only, because a change to one would change both.
	Link(from, name string) error
	// Extend replaces the last len(tail) bytes of the file with data. It returns ErrConflict if
	// they are not equal to tail. An empty or absent file only matches an empty tail.
	Extend(name, tail string, data []byte) error
	// Remove deletes a file. It returns nil if there is none.
	Remove(name string) error
	// Rename renames a file. Both names are relative to the directory.
	Rename(from, to string) error
}

// Sole is a store that can tell whether this process is its only user, so that it is safe to clean up after a crash.
type Sole interface {
	// Alone runs fn if no other process has the store open, keeps others out until fn returns, and
	// reports whether it ran. Do not call it while this process has other operations in progress.
	Alone(ctx context.Context, fn func() error) (ran bool, err error)
	// Sweep removes what interrupted writes left in dir and below, and returns the names. It must
	// run inside Alone.
	Sweep(ctx context.Context, dir string) ([]string, error)
}
