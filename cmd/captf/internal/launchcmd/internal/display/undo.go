package display

import (
	"slices"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/backup"
)

// Undo prints how to undo an edit of the state, such as state rm. before describes the state that the launcher backed
// up before the Job, and sets lists all backups and rescue sets of the stack.
func (s *Screen) Undo(o naming.Object, r *result.Result, before *state.Summary, sets []backup.Set) {
	sets = slices.DeleteFunc(sets, func(set backup.Set) bool { return set.Serial != before.Serial || set.Lineage != before.Lineage })
	switch {
	case writtenBeforeEdit(r):
		s.Say("warning: the state may have been written between its backup and the edit: compare with %s state diff before you restore a copy", s.Captf())
	case len(sets) == 1:
		s.Say("to undo it: %s launch restore %s --backup %s", s.Captf(), s.Target(o), sets[0].Name)
	default:
		s.Say("the state had serial %d before the edit: %s state backups %s lists its copies", before.Serial, s.Captf(), s.Target(o))
	}
}

// writtenBeforeEdit reports whether the state may have changed between its backup and the edit. That is so if the run
// first saved or repaired the state of an earlier run, if it waited for somebody else's lock, or if it has no result.
func writtenBeforeEdit(r *result.Result) bool {
	if r == nil {
		return true
	}
	recovered := r.Recovery != nil && (r.Recovery.Pushed || r.Recovery.Mended)
	waitedForWriter := r.Lock != nil && r.Lock.Who != "" && r.Lock.ForceUnlock == nil
	return recovered || waitedForWriter
}
