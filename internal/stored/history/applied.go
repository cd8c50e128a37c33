package history

import (
	"maps"
	"slices"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/naming"
)

// AppliedHashes returns the plan hashes of the approved applies that have succeeded. It leaves out a hash that a later
// plan has reported again, because that plan may be waiting for its approval. Only an older runner reports a hash
// twice.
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

// HasApplied reports whether an apply has succeeded on the present state. A complete destroy ends a state.
func (h History) HasApplied() bool {
	for _, r := range slices.Backward(h.Runs) {
		if r.Succeeded() && (r.Op == naming.Apply || r.Op == naming.Destroy && !r.Targeted) {
			return r.Op == naming.Apply
		}
	}
	return false
}

// ApprovalEnded reports whether the run's approval is spent, and why, as [approval.Ledger.Ended] does. It is false for
// a run without an approval. For an unfinished run that was approved at the prompt, but whose hash was lost, it goes by
// the ledger's last apply.
func (r Run) ApprovalEnded(record *approval.Ledger) (cause string, ended bool) {
	if r.Approved != "" {
		return record.Ended(r.Approved)
	}
	// The run was approved while it waited, but the hash was lost with its result. Go by the last approved apply.
	if r.Asks && r.Unfinished && record.Last != nil {
		return record.Last.EndedBy, !record.Last.Unfinished()
	}
	return "", false
}
