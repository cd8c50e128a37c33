// Package next says how to go on after a run has stopped. The launch, the doctor and status all print its result.
//
// A [Reader] gathers the [Facts] of an incident: the cause that the run has recorded, and what has happened since.
// [Facts.Step] is the one rule, and makes no request. Without a recorded cause, as after a kill or from an older
// runner, it goes by the Job and the history.
package next

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/captf/captf-runner/internal/cli/relaunch"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/journal"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Facts is all that is known about an incident.
type Facts struct {
	history.Incident
	// Jobs has the incident's Jobs that still exist, by UID.
	Jobs map[string]Job
	// Approvals and Journal are nil if they were not read.
	Approvals *approval.Ledger
	Journal   *journal.Journal
	// State has no Instances unless the caller has read the state.
	State tfstate.File
	// Judged has the runs as a launcher sees them, as far as the caller has those. They add detail to the texts.
	Judged []launch.Run
	// Overtaken names a later Job that has changed the stack, if the incident is no longer the stack's newest.
	Overtaken string
}

// Job is what the history does not keep of a run.
type Job struct {
	Command *relaunch.Command // nil if the Job records none
	Scope   *naming.Scope
	// Managed is true for a controller's Job.
	Managed   bool
	Cancelled bool
	// Yes is the hash that a person has said yes to. The history lacks it if the run's result was lost.
	Yes      string
	Handover *handover.Facts // nil if the runner has left none

	lacksDiff bool // it stands for a plain run, and no Job has the diff of that run's plan
}

// Alone returns the incident of one finished run, whatever came before or after it.
func Alone(r launch.Run) *history.Incident {
	var approval launch.Approval
	_ = json.Unmarshal([]byte(r.Approval), &approval) // it is empty for most runs
	run := history.Run{
		UID: string(r.UID), Job: r.Name, Op: r.Op, Started: r.CreatedAt, Finished: r.FinishedAt,
		Approved: approval.ExpectPlan, Asks: approval.Await > 0,
	}
	SetOutcome(&run, *r.Outcome)
	return &history.Incident{Run: &run}
}

// SetOutcome gives a run the outcome that a launcher has found.
func SetOutcome(r *history.Run, o launch.Outcome) {
	r.SetOutcome(history.Outcome{Verdict: string(o.Verdict), Reason: o.Reason, Message: o.Message, Unfinished: o.Unfinished, Untouched: o.Untouched}, o.Result)
}

// Managed reports whether it is a controller's turn to go on, and not a person's.
func (f Facts) Managed() bool {
	job, exists := f.Jobs[f.Run.UID]
	if exists {
		return job.Managed
	}
	return slices.ContainsFunc(f.Judged, func(r launch.Run) bool { return r.Owner.UID != "" })
}

// judged returns a run as a launcher sees it, or as much of that as is known otherwise.
func (f Facts) judged(r *history.Run) launch.Run {
	for _, run := range f.Judged {
		if string(run.UID) == r.UID && run.Outcome != nil {
			return run
		}
	}
	run := launch.Run{Job: naming.Job{Op: r.Op}, Scope: f.Jobs[r.UID].Scope}
	run.Outcome = &launch.Outcome{Verdict: launch.Verdict(r.Outcome), Reason: r.Reason, Message: r.Message}
	if run.Scope == nil && r.Targeted { // the history knows only that it had targets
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

// repeated returns the run whose command goes on. That is the retry, unless it was only a recovery, or was refused
// for another hash than the one which still covers the rest.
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

// approvedSteps says how far the approved apply has got with each resource. It is nil unless the record is that of
// the run which is repeated.
func (f Facts) approvedSteps() map[string]approval.Steps {
	if f.Approvals == nil || !f.Approvals.Last.ApprovedBy(f.approved(f.repeated())) {
		return nil
	}
	return f.Approvals.Last.Progress.Resources
}

// stop returns the cause of the latest stop, which is zero if none is recorded.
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
