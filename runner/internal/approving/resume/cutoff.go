package resume

import (
	"context"
	"maps"
	"sync"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// CutOff returns [approval.Ledger.CutOff].
func (t *Tracker) CutOff() map[string]approval.Update { return t.record.CutOff }

// EditCutOff stores an edit of the cut-off updates. It makes no request if that changes nothing.
func (t *Tracker) EditCutOff(ctx context.Context, edit func(*approval.Ledger)) error {
	edited := t.record.Clone()
	edit(&edited)
	if maps.Equal(edited.CutOff, t.record.CutOff) {
		return nil
	}
	return t.update(ctx, func(r *approval.Ledger) error {
		edit(r)
		return nil
	})
}

// watchUpdates is [Tracker.Watch] for a command without an approval, which records only its open updates.
func (t *Tracker) watchUpdates(ctx context.Context, c *step.Command) (end func(out step.Outcome, succeeded, stored bool)) {
	w := newWatcher(nil, nil)
	earlier := t.record.CutOff
	c.Watch = append(c.Watch, func(e runtime.Event, _ *runtime.Output) {
		if !e.ChangesResource() {
			return
		}
		at := e.Hook.Resource.Addr
		_, isOnRecord := earlier[at]
		updatesObject := e.Hook.Action == plan.Update && !(journal.Entry{Address: at}).StateOnly()
		if isOnRecord || updatesObject {
			w.see(e, t.Steps.CutOff(e))
		}
	})
	var warning sync.Once
	write := func() (retry bool) {
		steps := w.progress(false).Resources
		err := t.EditCutOff(ctx, func(r *approval.Ledger) { r.NoteUpdates(steps) })
		if err == nil {
			return false
		}
		warning.Do(func() { t.warnOfUnrecorded(err) })
		reason := failure.ReasonOf(err)
		return reason != result.ReasonRBAC && reason != result.ReasonQuota
	}
	stop := w.keepWriting(write)
	return func(out step.Outcome, succeeded, stored bool) {
		stop()
		w.reopen(out.Abandoned())
		t.noteState(out, succeeded, stored)
		write()
	}
}

func (t *Tracker) warnOfUnrecorded(err error) {
	t.Steps.Console.Warn("the open updates could not be recorded: if one is cut off, the next apply may not wait for it", "error", err)
}

// hasGivenUp reports whether an update of the unfinished apply has stopped a run, or has outlasted a wait.
func (t *Tracker) hasGivenUp() bool {
	for at, update := range t.record.CutOff {
		if update.Wait == approval.GivenUp && t.StepsOf(at).Update != approval.Waiting {
			return true
		}
	}
	return false
}
