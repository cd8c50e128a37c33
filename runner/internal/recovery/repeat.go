package recovery

import (
	"cmp"
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// An apply repeats a create whose object may exist, but cannot be found. This file says when it must not, and what the
// end of such a repeat shows.

// stopsForSought is the rule of [Recovery.StopOnSought]. An entry that no run searches for any more only warns, or a
// machine that has long been at work would be stuck. A destroy repeats nothing, and would leave an object of any type behind.
func (r *Recovery) stopsForSought(f finding) bool {
	isRepeated := !r.Destroys && provider.CanBeRepeated(address.Type(f.address))
	return r.StopOnSought && f.wasSeenCutOff() && f.inSearch() && !isRepeated
}

// judgeMissing decides on the composed IDs that have no object. If the killed run may have planned another ID, a repeat
// could make a second machine in another zone. released is the dead run's lock, if this run has released it.
func (w *worklist) judgeMissing(released string) {
	isData := func(at string) bool { return address.Type(at) == "data" }
	for _, a := range w.attempts {
		id := cmp.Or(provider.ImportID(a.kind(), a.planned.After), a.entry.RepeatID)
		isUntouched := a.lock != "" && a.lock == released // otherwise a bare refresh may have saved other data
		mayHaveMoved := !provider.IsAttachment(a.kind()) && !isUntouched && slices.ContainsFunc(a.parents, isData)
		switch {
		case !provider.MayAppearLate(a.kind()) || !a.wasMissing || id == "" || id != a.outcome.guess:
		case id == a.entry.RepeatID || (w.plansAsBefore(a) && !mayHaveMoved):
			a.become(outcome{kind: absent, repeatID: id})
		default:
			a.become(outcome{kind: unknown})
		}
	}
}

// spareQuestions ends the attempts whose objects this run deletes or writes again in any case.
func (r *Recovery) spareQuestions() {
	w := &r.worklist
	mayRepeat := r.IsOwnObject != nil && r.Op == naming.Apply && !r.StopOnCutOff && !r.StopOnUnknown
	for _, a := range w.attempts {
		switch {
		case a.isSettled():
		case r.deletesParent(a):
			a.become(outcome{kind: leftToParent, parent: a.storedParent})
		case mayRepeat && a.isOwnPayload() && !w.hidesDependent(a):
			next := outcome{kind: madeAgain}
			if a.storedParent == "" { // a destroy would miss it
				next.repeatID = a.shown.Before.ID()
			}
			a.become(next)
			r.Steps.Console.Info("the apply writes this again, because its create was interrupted", "resource", a.address)
		}
	}
}

// isOwnPayload reports whether a cut-off create stores bootstrap data in a place that belongs to this state.
func (a *attempt) isOwnPayload() bool {
	isInOwnSecret := a.kind() == provider.SecretVersion && a.storedParent != ""
	isAtPlannedKey := a.kind() == provider.Payload && a.derived()
	return a.inFlight() && !a.entry.Failed && (isInOwnSecret || (isAtPlannedKey && a.hasOwnTags(a.shown.Before)))
}

// hidesDependent reports whether a create may have ended, and been followed by one that no search has reached.
func (w *worklist) hidesDependent(a *attempt) bool {
	return !w.neverSaved[a.run][a.address] && slices.ContainsFunc(w.attempts, func(other *attempt) bool {
		return !other.isSettled() && slices.Contains(other.parents, address.WithoutKeys(a.address))
	})
}

// JudgeRepeats takes in the end of an apply.
func (r *Recovery) JudgeRepeats(ctx context.Context, out step.Outcome) {
	var closed, left []finding
	for _, f := range r.findings {
		if a := r.worklist.attemptOf(f); a != nil && slices.ContainsFunc(out.Output.Changes, a.isDisprovedBy) {
			closed = append(closed, f)
			r.Steps.Console.Info("the earlier run had left nothing of this resource, because its create has now taken the ID that was free", "resource", f.address)
		} else {
			left = append(left, f)
		}
	}
	if len(closed) > 0 && r.closeEntries(ctx, closed) == nil { // otherwise they stay questions
		r.findings = left
		r.Steps.Report.NoRecovery()
		r.reportResult(left, true)
	}
	i := slices.IndexFunc(left, func(f finding) bool {
		hasFailed := slices.ContainsFunc(out.Output.Changes, func(c runtime.Started) bool { return c.Address == f.address && c.Action == plan.Create && c.Failed })
		return hasFailed && f.fate() == result.FateUnknown && f.wasSeenCutOff() && f.inSearch()
	})
	if r.StopOnSought && out.Failure != nil && i >= 0 { // CAPTF shows no warning, and would retry for ever
		imports := r.questionAbout(left[i]).Answers()[0]
		out.Failure.Tail = "an interrupted run may have made this object already" + advice.Aside(r.harmOfAccepting(left[i])) +
			"; if so: `" + r.Command(imports.Flags) + "`\n" + cmp.Or(out.Failure.Tail, out.Failure.Err.Error())
	}
}

// isDisprovedBy reports whether a change shows that the killed create has left nothing. The guessed ID was missing, and
// the same create has now made an object with that ID, so the guess was right.
func (a *attempt) isDisprovedBy(c runtime.Started) bool {
	isRepeat := c.Address == a.address && c.Action == plan.Create && c.Ended && !c.Failed
	hadSameName := a.sameInputs && a.planned.Name() != "" && a.planned.Identified()
	return isRepeat && hadSameName && a.is(unknown) && a.wasMissing && c.ID != "" && c.ID == a.outcome.guess
}

// closeAwaiting is for an apply or a destroy that has succeeded.
func (r *Recovery) closeAwaiting(ctx context.Context) {
	var closed []finding
	for _, a := range r.worklist.attempts {
		if a.awaitsSuccess() {
			closed = append(closed, a.finding)
		}
	}
	if len(closed) > 0 {
		_ = r.closeEntries(ctx, closed) // otherwise the next run looks once more
	}
}

// closeEntries takes the entries of these findings out of the journal, unless a person has answered meanwhile.
func (r *Recovery) closeEntries(ctx context.Context, closed []finding) error {
	return r.update(ctx, func(j *journal.Journal) {
		for i, run := range j.Runs {
			j.Runs[i].Entries = slices.DeleteFunc(run.Entries, func(e journal.Entry) bool {
				return e.ImportID == "" && slices.ContainsFunc(closed, func(f finding) bool { return f.run == run.ID && f.address == e.Address })
			})
		}
	})
}
