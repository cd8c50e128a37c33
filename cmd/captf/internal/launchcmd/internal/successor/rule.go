package successor

import (
	"cmp"
	"fmt"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/handover"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Refusal says why a Job gets no successor.
type Refusal struct {
	Why string
	// Later names a later Job that has changed the stack, if that is the reason for the refusal.
	Later string
}

func (r *Refusal) Error() string { return r.Why }

// WhyFailed is [Refusal.Why] for a run that has failed with an error, rather than being interrupted.
const WhyFailed = "the run has failed"

// facts is what is known about a Job that was interrupted or has failed.
type facts struct {
	launch  *Launch // the Job's recorded settings; nil if they cannot be read
	outcome launch.Outcome
	// watched is true if this command has seen the launch running.
	watched   bool
	cancelled bool
	// copied is true if the Job is a copy of another, as the restore of a cluster from a backup makes.
	copied bool
	// later names a later Job that may have written the state.
	later string
	// approved is the plan hash that was given with --approve, or that the user has said yes to. declined is true if
	// the user was asked and gave any other answer.
	approved string
	declined bool
	handover *handover.Facts // the runner's record of whether a retry is safe; nil if it has left none
}

// Repeats reports whether a Job of this operation can have a successor.
func Repeats(op naming.Op) bool { return op != naming.Exec && op != naming.Restore }

// Cause returns a sentence that says why a Job has ended, if the reason of its outcome is one that may get a successor,
// such as an eviction. For any other reason it returns "".
func Cause(job, reason string) string {
	switch reason {
	case launch.ReasonDisruption:
		return "the pod of job " + job + " was evicted, or lost with its node"
	case jobmark.ReasonPodRejected:
		return "the pod of job " + job + " was refused by its node"
	}
	if mayBeSaveError(reason) {
		return "job " + job + " has ended because its backend failed for a moment, and its state is saved"
	}
	return ""
}

// decide returns the settings for the Job's successor, or the reason why the Job must get none.
func decide(f facts) (Launch, *Refusal) {
	for _, rule := range []func(facts) *Refusal{refuseOverruled, refuseOtherEnds, refuseUnrepeatable, refuseHazards, refuseBeyondLimits} {
		refusal := rule(f)
		if refusal != nil {
			return Launch{}, refusal
		}
	}
	next := *f.launch
	next.Desired.Tick = f.launch.nextTick()
	next.Retry++
	if pinned := f.root(); pinned != next.Template.Root {
		next.Template.Root, next.Template.PinnedFrom = pinned, next.Template.Root
	}
	if f.handover != nil && len(f.handover.Providers) > 0 {
		next.Template.Providers = f.handover.Providers
	}
	// The successor keeps the approval, and does not ask. If nobody has answered yet, it asks again.
	if f.approved != "" {
		next.Template.Deadline -= next.Desired.Approval.Await
		next.Desired.Approval.Await = 0
		next.Desired.Approval.ExpectPlan = f.approved
	}
	return next, nil
}

// refuseOverruled refuses a successor if somebody has cancelled the Job, declined its plan, or started a later Job that
// may have changed the stack. It also refuses one for a Job that was restored from a cluster backup, because any of
// that may have happened after the backup.
func refuseOverruled(f facts) *Refusal {
	switch {
	case f.cancelled:
		return &Refusal{Why: "it was cancelled"}
	case f.copied:
		return &Refusal{Why: "the job is a copy, such as the restore of a cluster makes"}
	case f.declined:
		return &Refusal{Why: "its plan was declined"}
	case f.later != "":
		return &Refusal{Why: "the later job " + f.later + " has taken its place", Later: f.later}
	}
	return nil
}

// refuseOtherEnds refuses a successor unless the Job has ended in one of three ways: its pod was evicted or lost with
// its node, its node refused the pod, or a save of the state failed for a moment.
func refuseOtherEnds(f facts) *Refusal {
	switch {
	case f.outcome.Reason == launch.ReasonOOMKilled:
		return &Refusal{Why: "the next pod would run out of memory too"}
	case f.outcome.Reason == string(result.ReasonDeadline):
		return &Refusal{Why: "it has reached its deadline"}
	case f.outcome.Verdict == launch.StateUnsaved:
		return &Refusal{Why: "the run could not save its state"}
	case f.onlySaveFailed():
		return nil
	case f.outcome.Verdict != launch.Interrupted:
		return &Refusal{Why: WhyFailed}
	case f.outcome.Reason == launch.ReasonNodeLost:
		return &Refusal{Why: "its node has lost the container, and Kubernetes reports no eviction"}
	case f.outcome.Reason != launch.ReasonDisruption && !f.neverStarted():
		return &Refusal{Why: "Kubernetes reports no eviction, so a person may have stopped the pod, " +
			"or Karpenter has deleted it because --grace does not fit into its NodePool's terminationGracePeriod"}
	}
	return nil
}

// refuseUnrepeatable refuses a successor that might not do the same as the first Job.
func refuseUnrepeatable(f facts) *Refusal {
	if f.launch == nil {
		return &Refusal{Why: "the job does not record its settings in a form that this version can repeat"}
	}
	d := f.launch.Desired
	switch {
	case !Repeats(d.Op):
		return &Refusal{Why: string(d.Op) + " is never repeated"}
	// Check this early, because the runner may then not have recorded what the later rules need.
	case f.launch.Retries == 0:
		return &Refusal{Why: "it has --retries 0"}
	case f.neverStarted():
		return nil
	case f.replacesUnapproved():
		return &Refusal{Why: "--replace without an approval could replace an object twice"}
	case gitsource.Is(f.root()) && !gitsource.Pinned(f.root()):
		return &Refusal{Why: "the commit of its root is not known"}
	}
	return nil
}

// refuseHazards refuses a successor for an apply or a destroy if a person has to look first. That is so if a
// provisioner or an action may have been interrupted, if resources share a generated secret in write-only arguments, or
// if the runner has not recorded whether any of that applies.
func refuseHazards(f facts) *Refusal {
	op := f.launch.Desired.Op
	switch {
	case op != naming.Apply && op != naming.Destroy:
		return nil
	case f.handover == nil && f.outcome.Untouched:
		return nil
	case f.handover == nil:
		return &Refusal{Why: "its runner has not recorded whether that is safe"}
	case f.handover.WriteOnly != "":
		return &Refusal{Why: f.handover.WriteOnly + " share a generated secret in write-only arguments"}
	case f.handover.Actions != "":
		return &Refusal{Why: f.handover.Actions + " may have been interrupted"}
	case f.handover.Provisioners != "":
		return &Refusal{Why: "a provisioner of " + f.handover.Provisioners + " may have been interrupted"}
	}
	return nil
}

// refuseBeyondLimits refuses a successor if the retries are used up, or if this command has never seen the launch
// running. It is the last rule, because the reasons of the other rules matter more to a person who retries by hand.
func refuseBeyondLimits(f facts) *Refusal {
	switch {
	case f.launch.Retry >= f.launch.Retries:
		return &Refusal{Why: fmt.Sprintf("it has used up --retries %d", f.launch.Retries)}
	case !f.watched:
		return &Refusal{Why: "the job had ended before this command began to follow it"}
	}
	return nil
}

func (f facts) replacesUnapproved() bool {
	d := f.launch.Desired
	return d.Scope != nil && preflight.Run{Op: d.Op, Scope: *d.Scope, Approved: f.approved != "", Asks: d.Approval.Await > 0}.ReplacesUnapproved()
}

// neverStarted reports whether a node has refused the pod, and nothing shows that its runner ran before that.
func (f facts) neverStarted() bool {
	return f.outcome.Reason == jobmark.ReasonPodRejected && f.outcome.Untouched && f.handover == nil
}

// onlySaveFailed reports whether the run has failed only because of a temporary error in saving the state. The runner
// must have recorded that, and the outcome must show that nothing else has ended the pod afterwards.
func (f facts) onlySaveFailed() bool {
	return f.handover != nil && f.handover.SaveFailed && f.outcome.Verdict == launch.Failed && mayBeSaveError(f.outcome.Reason)
}

// mayBeSaveError reports whether reason, from a run's outcome, is one that a failed save of the state can cause.
func mayBeSaveError(reason string) bool {
	return reason == string(result.ReasonBackend) || reason == string(result.ReasonStateWrite)
}

// root returns the source of the root, at the commit that the Job has fetched if that is known.
func (f facts) root() string {
	var commit string
	if f.handover != nil {
		commit = f.handover.Commit
	}
	if f.outcome.Result != nil {
		commit = cmp.Or(commit, f.outcome.Result.Commit)
	}
	return gitsource.Pin(f.launch.Template.Root, commit)
}
