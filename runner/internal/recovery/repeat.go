package recovery

import (
	"cmp"
	"context"
	"slices"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/journal"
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

// JudgeRepeats takes in the end of an apply.
func (r *Recovery) JudgeRepeats(ctx context.Context, out step.Outcome) {
	var closed, left []finding
	for _, f := range r.findings {
		if a := r.worklist.attemptOf(f); a != nil && slices.ContainsFunc(out.Output.Changes, a.isDisprovedBy) {
			closed = append(closed, f)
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
		out.Failure.Tail = "an interrupted run may have made this object already; if so: `" + r.Command(imports.Flags) + "`\n" +
			cmp.Or(out.Failure.Tail, out.Failure.Err.Error())
	}
}

// isDisprovedBy reports whether a change shows that the killed create has left nothing. The guessed ID was missing, and
// the same create has now made an object with that ID, so the guess was right.
func (a *attempt) isDisprovedBy(c runtime.Started) bool {
	isRepeat := c.Address == a.address && c.Action == plan.Create && c.Ended && !c.Failed
	hadSameName := a.sameInputs && a.planned.Name() != "" && a.planned.Identified()
	return isRepeat && hadSameName && a.is(unknown) && a.wasMissing && c.ID != "" && c.ID == a.outcome.guess
}

// closeEntries takes the entries of these findings out of the journal, unless a person has answered meanwhile.
func (r *Recovery) closeEntries(ctx context.Context, closed []finding) error {
	err := r.update(ctx, func(j *journal.Journal) {
		for i, run := range j.Runs {
			j.Runs[i].Entries = slices.DeleteFunc(run.Entries, func(e journal.Entry) bool {
				return e.ImportID == "" && slices.ContainsFunc(closed, func(f finding) bool { return f.run == run.ID && f.address == e.Address })
			})
		}
	})
	for _, f := range closed {
		r.Steps.Console.Info("the earlier run had left nothing of this resource, because its create has now taken the ID that was free", "resource", f.address)
	}
	return err
}
