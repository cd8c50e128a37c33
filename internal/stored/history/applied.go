package history

import (
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/naming"
)

// AppliedHashes returns the hashes of the approved applies that have succeeded. It leaves out a hash that a later plan
// has had again, as only an older runner allows, because that approval may be waiting.
func (h History) AppliedHashes() []string {
	applied := map[string]bool{}
	for _, r := range h.Runs {
		switch {
		case r.Outcome != succeeded || r.Plan == nil || r.Plan.Empty():
		case r.Op == naming.Plan:
			delete(applied, r.Plan.Hash)
		case r.Approved != "":
			applied[r.Approved] = true
		}
	}
	return slices.Sorted(maps.Keys(applied))
}

// ApprovalEnded is [approval.Ledger.Ended] for the approval of the run, if it had one.
func (r Run) ApprovalEnded(record *approval.Ledger) (cause string, ended bool) {
	if r.Approved != "" {
		return record.Ended(r.Approved)
	}
	if r.Asks && r.Unfinished && record.Last != nil { // the hash of its yes was lost with its result
		return record.Last.EndedBy, !record.Last.Unfinished()
	}
	return "", false
}
