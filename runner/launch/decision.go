package launch

import (
	"fmt"
	"time"

	"github.com/captf/captf-runner/runner/naming"
)

// Action is what a pass does. Every pass has exactly one action.
type Action string

// The actions.
const (
	// Book: a Job has finished, and its outcome has to be recorded and acted upon.
	Book Action = "Book"
	// Follow: a Job is active.
	Follow Action = "Follow"
	// Start: a Job has to be created, if its leases are available.
	Start Action = "Start"
	// Repair: chunks of the state have lost their owner reference, or have one that they must not.
	Repair Action = "Repair"
	// Cleanup: everything is destroyed, and the state can be deleted.
	Cleanup Action = "Cleanup"
	// Release: the state has no owner, so the object can go and leave it.
	Release Action = "Release"
	// Wait: an operation is due but cannot start yet.
	Wait Action = "Wait"
	// Refuse: an operation is due, but a person has to do something first.
	Refuse Action = "Refuse"
	// Idle: no operation is due.
	Idle Action = "Idle"
)

// Decision says what a pass does, and why.
type Decision struct {
	Action Action
	// Reason is a single word, as in a condition: one of the constants of this package, a
	// state.Reason or a lease.Reason.
	Reason  string
	Message string
	// After is how long to wait before the next pass, if the decision itself determines that.
	// Otherwise it is 0; see [Report.Again] and [Report.After].
	After time.Duration
	// Book has the runs to book, oldest first.
	Book []Run
	// Run is the active run.
	Run *Run
	// Attempt, ForceUnlock and LockVersion are for the Job to create.
	Attempt     int
	ForceUnlock string
	LockVersion string
}

// The reasons of decisions.
const (
	ReasonFinished         = "JobFinished"
	ReasonRunning          = "JobRunning"
	ReasonPodEnding        = "PodStillRuns"
	ReasonDue              = "OperationDue"
	ReasonDone             = "Done"
	ReasonNothingDesired   = "NothingDesired"
	ReasonPaused           = "Paused"
	ReasonOrphaned         = "StateHasNoOwner"
	ReasonDestroyed        = "Destroyed"
	ReasonKept             = "Kept"
	ReasonNoVariables      = "WaitingForVariables"
	ReasonInvalidTemplate  = "InvalidTemplate"
	ReasonChunkedState     = "ChunkedStateNeedsTerraform"
	ReasonBackingOff       = "BackingOff"
	ReasonLockAlive        = "StateLockedByOwnPod"
	ReasonLockForeign      = "StateLocked"
	ReasonNeedsApproval    = "ApprovalNeeded"
	ReasonStateUnsaved     = "StateUnsaved"
	ReasonCopyNotFound     = "BackupNotFound"
	ReasonCopyUnusable     = "BackupUnusable"
	ReasonCopyLineage      = "BackupOfAnotherLineage"
	ReasonPolicy           = "RefusedByPolicy"
	ReasonOtherJobAppeared = "JobsChanged"
	ReasonTooManyJobs      = "TooManyJobs"
)

const (
	followAfter  = 30 * time.Second // a watch on Jobs and pods notices changes earlier
	refuseAfter  = time.Minute      // no watch sees a person mend a Secret, or a policy change
	lockAfter    = 15 * time.Second
	podAfter     = 5 * time.Second
	leaseAfter   = 10 * time.Second // a waiting cluster has to ask every lease.Grace/2
	calledAfter  = 5 * time.Minute  // the watch calls an object whose turn has come
	changedAfter = time.Second
)

func refuse(reason, format string, args ...any) *Decision {
	return &Decision{Action: Refuse, Reason: reason, Message: fmt.Sprintf(format, args...), After: refuseAfter}
}

// attempt returns the attempt number for the next Job of the desired operation.
func (o Observed) attempt() int {
	names := make([]string, 0, len(o.Runs))
	for _, r := range o.Runs {
		names = append(names, r.Name)
	}
	return naming.NextAttempt(o.Object, o.Desired.Op, names)
}
