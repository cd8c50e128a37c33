// Package next tells a person what to do after a run has stopped unfinished. captf launch, captf doctor and captf
// status all print its result.
//
// An incident is the stopped run, with its latest retry and the later plan or exec that matter for going on. A stop, or
// cause, is the runner's record of the resources that have stopped a run. A question is a case that the recovery cannot
// decide, and that a person answers with captf state recover. A plain Job is one that the user has created from a
// manifest, without captf launch.
//
// A [Reader] gathers the [Facts] of an incident. [Facts.Step] turns them into advice, and makes no request. Without a
// recorded cause, as after a kill or from an older runner, it goes by the Job and the history.
package next

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Facts is all that is known about a run that has stopped unfinished, and about the runs after it.
type Facts struct {
	history.Incident
	// Jobs has the incident's Jobs that still exist, by UID.
	Jobs map[string]Job
	// Approvals and Journal are nil if they were not read.
	Approvals *approval.Ledger
	Journal   *journal.Journal
	// State has no Instances unless the caller has read the state.
	State tfstate.File
	// Judged has the full outcome, as a launcher has determined it, of each run for which the caller knows it. The full
	// outcome adds detail to the advice, since the history keeps only a summary.
	Judged []launch.Run
	// Overtaken names a later Job that has changed the stack, if the incident is no longer the stack's newest.
	Overtaken string
}

// Job holds the facts about a run that come from its Kubernetes Job and that Job's Secrets, because the history does
// not keep them.
type Job struct {
	Command *relaunch.Command // nil if the Job records none
	Scope   *naming.Scope
	// Managed is true for a controller's Job.
	Managed   bool
	Cancelled bool
	// Yes is the plan hash that a person has approved at the prompt. The history lacks it if the run's result was lost.
	Yes      string
	Handover *handover.Facts // the runner's record of whether a retry is safe; nil if it has left none

	lacksDiff bool // the run is a user's own Job, and no Secret has the diff of its plan
}

// Alone returns an incident that consists of one finished run, and ignores the runs before and after it.
func Alone(r launch.Run) *history.Incident {
	var approval launch.Approval
	// r.Approval is empty for most runs, which leaves approval zero
	_ = json.Unmarshal([]byte(r.Approval), &approval)
	run := history.Run{
		UID: string(r.UID), Job: r.Name, Op: r.Op, Started: r.CreatedAt, Finished: r.FinishedAt,
		Approved: approval.ExpectPlan, Asks: approval.Await > 0,
	}
	SetOutcome(&run, *r.Outcome)
	return &history.Incident{Run: &run}
}

// SetOutcome copies a launcher's outcome into the history's entry for the run.
func SetOutcome(r *history.Run, o launch.Outcome) {
	r.SetOutcome(history.Outcome{Verdict: string(o.Verdict), Reason: o.Reason, Message: o.Message, Unfinished: o.Unfinished, Untouched: o.Untouched}, o.Result)
}

// Managed reports whether the stopped run belongs to a controller. The controller then retries it, and not a person.
func (f Facts) Managed() bool {
	job, exists := f.Jobs[f.Run.UID]
	if exists {
		return job.Managed
	}
	return slices.ContainsFunc(f.Judged, func(r launch.Run) bool { return r.Owner.UID != "" })
}

// judged returns the run r with its full outcome from f.Judged. If it is not there, judged builds as much of that as
// the history and the Job show.
func (f Facts) judged(r *history.Run) launch.Run {
	for _, run := range f.Judged {
		if string(run.UID) == r.UID && run.Outcome != nil {
			return run
		}
	}
	run := launch.Run{Op: r.Op, Scope: f.Jobs[r.UID].Scope}
	run.Outcome = &launch.Outcome{Verdict: launch.Verdict(r.Outcome), Reason: r.Reason, Message: r.Message}
	if run.Scope == nil && r.Targeted { // The history records only that the run had targets, so use a placeholder.
		run.Scope = &naming.Scope{Targets: []string{"ADDRESS"}}
	}
	return run
}

func (f Facts) approved(r *history.Run) string { return cmp.Or(r.Approved, f.Jobs[r.UID].Yes) }

// command returns the command that repeats a run. If the run was approved, the command keeps that approval.
func (f Facts) command(r *history.Run) relaunch.Command {
	run := f.judged(r)
	return relaunch.Of(run, f.Jobs[r.UID].Command).Approving(f.approved(r)).After(*run.Outcome)
}

// repeated returns the run whose command the person should repeat. That is the retry, if there is one, with two
// exceptions in which it is the original run:
//   - The retry was only a recovery.
//   - The retry had another plan hash and was refused, and the original approval still covers the remaining changes.
func (f Facts) repeated() *history.Run {
	if f.Retry == nil || f.Retry.Op == naming.Recover {
		return f.Run
	}
	hash := f.approved(f.Run)
	stillCovers := f.Approvals != nil && f.Approvals.Last.Unfinished() && f.Approvals.Last.ApprovedBy(hash)
	if f.Retry.Refused() && f.approved(f.Retry) != hash && stillCovers {
		return f.Run
	}
	return f.Retry
}

// approvedSteps returns how far the last approved apply has got with each resource, by address. It returns nil unless
// that apply had the approval of the run that is to be repeated.
func (f Facts) approvedSteps() map[string]approval.Steps {
	if f.Approvals == nil || !f.Approvals.Last.ApprovedBy(f.approved(f.repeated())) {
		return nil
	}
	return f.Approvals.Last.Progress.Resources
}

// stop returns the runner's record of the resources that have stopped the latest run. It is zero if there is none, or
// if this version does not understand it.
func (f Facts) stop() cause.Stop {
	recorded := f.Latest().Cause
	if !recorded.IsUnderstood() { // a newer launcher may have written the history
		return cause.Stop{}
	}
	return *recorded
}

func (f Facts) objects(kinds ...cause.Kind) []cause.Object {
	return ofKinds(f.Latest().Cause, kinds...)
}

func ofKinds(recorded *cause.Stop, kinds ...cause.Kind) []cause.Object {
	if !recorded.IsUnderstood() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(recorded.Objects), func(o cause.Object) bool { return !slices.Contains(kinds, o.Kind) })
}

func (f Facts) isCancelled(r *history.Run) bool {
	return r.Reason == jobmark.ReasonCancelled || f.Jobs[r.UID].Cancelled
}

func changesResources(op naming.Op) bool { return op == naming.Apply || op == naming.Destroy }
