package approval

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/stored/swap"
	"github.com/captf/captf-runner/runner/journal"
)

// Handle reads and changes a [Ledger] from outside a run.
type Handle struct{ Store journal.Store }

// Read returns the record, which is zero if there is none.
func (h Handle) Read(ctx context.Context) (record Ledger, err error) {
	err = h.Update(ctx, func(stored *Ledger) bool {
		record = *stored
		return false
	})
	return record, err
}

// Update stores the record if change reports that it has changed it. After a conflict it calls change again.
func (h Handle) Update(ctx context.Context, change func(*Ledger) bool) error {
	err := swap.Repeat(ctx, func() error {
		data, version, err := h.Store.Load(ctx)
		if err != nil {
			return err
		}
		record, err := Decode[Ledger](data)
		if err == nil && change(&record) {
			_, err = h.Store.Swap(ctx, version, record.Stored())
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("the record of approvals in %s: %w", h.Store, err)
	}
	return nil
}
