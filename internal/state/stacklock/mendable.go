package stacklock

import (
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/lock"
)

// Mendable reports whether, with this lock, the next Job repairs a damaged state from the journal.
func Mendable(j journal.Journal, held lock.Finding) bool {
	switch held.Verdict {
	case lock.Stale, lock.Free:
		return j.Mender(held.Lock.ID()) != nil
	}
	return false
}
