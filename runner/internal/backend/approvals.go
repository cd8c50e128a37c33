package backend

import (
	"context"

	"github.com/captf/captf-runner/runner/journal"
)

// ApprovalStores are the places of what package approval defines. All are nil if no place outlives the run.
type ApprovalStores struct {
	Record journal.Store
	// Plan has the digests of an unfinished apply's plan. They may be large, and are written only once.
	Plan journal.Store
	// UsedBefore, if not nil, returns the hashes that runners without a record have applied.
	UsedBefore func(context.Context) ([]string, error)
	// Started, if not nil, returns the hashes that a launcher has started Jobs with.
	Started func(context.Context) ([]string, error)
}
