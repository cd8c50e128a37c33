package recovery

import (
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/journal"
)

// withAcceptedReplacements returns the run with those planned replacements marked as started that must have a receipt.
// The providers' log may be ahead of the runtime's events, and no recovery looks for a replacement that has not begun.
func withAcceptedReplacements(run journal.Run) journal.Run {
	run.Entries = slices.Clone(run.Entries)
	accepted := map[string]bool{} // by type
	for i, e := range run.Entries {
		if !run.Busy || e.Status != journal.Planned || !e.Replaces {
			continue
		}
		kind := address.Type(e.Address)
		if _, known := accepted[kind]; !known {
			accepted[kind] = everyCreateHasAReceipt(run, kind)
		}
		if accepted[kind] {
			run.Entries[i].Status = journal.Started
		}
	}
	return run
}

// everyCreateHasAReceipt reports whether the receipts of a type are enough for all entries that may own one. If the
// type's updates get receipts too, their number shows nothing, because the journal has no updates.
func everyCreateHasAReceipt(run journal.Run, kind string) bool {
	receipts := slices.DeleteFunc(receiptsOf(run), func(r *receipt) bool { return !r.IsOf(kind, nil) })
	owners := 0
	for _, e := range run.Entries {
		if slices.ContainsFunc(receipts, func(r *receipt) bool { return r.IsOf(address.Type(e.Address), nil) }) {
			owners++
		}
	}
	return len(receipts) >= max(owners, 1) && !provider.UpdatesLookLikeCreates(kind)
}
