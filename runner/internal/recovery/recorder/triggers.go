package recorder

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/runtime"
)

// No plan shows a replacement by replace_triggered_by once the change of its trigger is saved. So the journal marks such
// a replacement, and keeps what tells the next run whether that change was saved.

var triggerList = lazyregexp.New(`\breplace_triggered_by\b`)

// ExpectTriggered says that a trigger has asked for the replacement at an address. isOwed is true if it has asked an
// earlier run, and the replacement is due whatever becomes of the trigger.
func (r *Recorder) ExpectTriggered(at string, isOwed bool) {
	if r.triggered == nil {
		r.triggered = map[string]bool{}
	}
	r.triggered[at] = r.triggered[at] || isOwed
}

// DoubtTriggered says that an earlier run was to make the replacement at an address, which may no longer be due.
func (r *Recorder) DoubtTriggered(at string) { r.doubted = append(r.doubted, at) }

// WarnOfDoubted names once those whose objects the run's plan keeps. planned is nil if the run ends without a plan.
func (r *Recorder) WarnOfDoubted(planned []runtime.Change) {
	kept := slices.DeleteFunc(r.doubted, func(at string) bool {
		return slices.ContainsFunc(planned, func(c runtime.Change) bool {
			return c.Resource.Addr == at && slices.Contains([]string{plan.Replace, plan.Create, plan.Delete}, c.Action)
		})
	})
	r.doubted = nil
	if len(kept) > 0 {
		r.Steps.Console.Warn("an interrupted apply was to replace these for replace_triggered_by, and nothing shows that "+
			"this is still due: if it is, give --replace", "resources", strings.Join(kept, ", "))
	}
}

// Fingerprints returns the values for [journal.Run.Triggers] of all objects in a state.
func Fingerprints(run string, state []byte) (map[string]string, error) {
	stored, err := object.ReadState(state, func(string) bool { return true })
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, s := range stored { // a deposed object counts too
		all[s.Address] = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%s %s %q", run, all[s.Address], s.Attributes)))
	}
	return all, nil
}

// readTriggers takes the fingerprints before an apply that may have a triggered replacement. Without them, only a
// retry with the same inputs makes up for that replacement.
func (r *recording) readTriggers(ctx context.Context, c *step.Command) {
	if len(r.triggered) == 0 && (c.Planned != nil || !r.Root.Mentions(triggerList())) {
		return
	}
	ctx, cancel := timeout.BeforeStep(ctx, r.Steps.Stop)
	defer cancel()
	state, _, _ := r.Steps.Runtime.PullState(ctx)
	r.fingerprints, _ = Fingerprints(r.run.ID, state)
}

// planChange notes a planned change, once the triggered replacements of its plan are known.
func (r *recording) planChange(at, action string) {
	r.plan(at, action)
	if isOwed, isTriggered := r.triggered[at]; isTriggered && action == plan.Replace {
		e := r.entry(at)
		e.Triggered, e.Owed = true, isOwed
	}
	if len(r.triggered) == 0 || r.fingerprints == nil {
		return
	}
	if r.run.Triggers == nil {
		r.run.Triggers = map[string]string{}
	}
	if (journal.Entry{Address: at}).StateOnly() {
		r.run.Triggers[at] = r.fingerprints[at]
	}
}

// seeTrigger adds any other object once its change has ended. Before that, a refresh alone may save other values.
func (r *recording) seeTrigger(e runtime.Event) {
	switch {
	case e.Triggered:
		r.ExpectTriggered(e.Change.Resource.Addr, false)
	case r.run.Triggers != nil && e.Completes():
		r.run.Triggers[e.Hook.Resource.Addr] = r.fingerprints[e.Hook.Resource.Addr]
		r.writeSoon()
	}
}

func isTriggered(e journal.Entry) bool { return e.Triggered }

// takeOver removes the marks of earlier runs from the objects that a run replaces, so that each is replaced only once.
func (r *recording) takeOver(j *journal.Journal) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, earlier := range j.Runs {
		var left []journal.Entry
		for _, e := range earlier.Entries {
			_, isPlanned := r.index[e.Address]
			isTaken := e.Triggered && isPlanned && earlier.ID != r.run.ID
			if isTaken {
				e.Triggered, e.Owed = false, false
			}
			if !isTaken || e.Status != journal.Planned {
				left = append(left, e)
			}
		}
		j.Runs[i].Entries = left
	}
}
