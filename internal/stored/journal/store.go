package journal

import (
	"cmp"
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/stored/swap"
)

// ErrConflict means that somebody else has changed the journal since it was read.
var ErrConflict = swap.ErrConflict

// Store holds one encoded journal. Its version is empty while there is none.
type Store interface {
	Load(ctx context.Context) (data []byte, version string, err error)
	// Swap replaces this version by data, or removes it if data is nil. If the store has another
	// version, the error matches [ErrConflict].
	Swap(ctx context.Context, version string, data []byte) (newVersion string, err error)
	// String says where the journal is.
	String() string
}

// Handle reads and changes a journal. It is not safe for concurrent use.
type Handle struct {
	Store Store
	// Location, if set, is stored as [Journal.Location] with each change.
	Location string

	journal Journal
	version string
	current bool // journal and version are what the store had at the last request
}

// Read returns the journal as it is now.
func (h *Handle) Read(ctx context.Context) (Journal, error) {
	data, version, err := h.Store.Load(ctx)
	if err == nil {
		h.journal, err = Decode(data)
	}
	if h.version, h.current = version, err == nil; err != nil {
		return Journal{}, fmt.Errorf("%s: %w", h.Store, err)
	}
	return h.journal, nil
}

// Update calls the function change to edit the journal, and stores the result unless the function returns an error.
// After a conflict it calls the function again, with the newer journal, until ctx ends.
func (h *Handle) Update(ctx context.Context, change func(*Journal) error) error {
	return swap.Repeat(ctx, func() (err error) {
		if !h.current {
			if _, err := h.Read(ctx); err != nil {
				return err
			}
		}
		h.current = false
		if err := change(&h.journal); err != nil {
			return err
		}
		h.journal.Location = cmp.Or(h.Location, h.journal.Location)
		if data := Encode(h.journal); data != nil || h.version != "" {
			h.version, err = h.Store.Swap(ctx, h.version, data)
		}
		if h.current = err == nil; err != nil {
			return fmt.Errorf("%s: %w", h.Store, err)
		}
		return nil
	})
}
