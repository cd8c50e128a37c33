package result

// Kind classifies an error by what stopped the run.
type Kind string

// The kinds of errors.
const (
	// KindImageLayout: the image lacks a module or a runtime; nothing ran.
	KindImageLayout Kind = "image-layout"
	// KindStep: a step failed, or the preparation before the first one.
	KindStep Kind = "step"
	// KindInterrupted: a step failed because the run was told to stop.
	KindInterrupted Kind = "interrupted"
	// KindBlocked: the run has stopped for a person before its changes. For example, the plan needs an approval, as one
	// that deletes may, and nobody gave it. Or an earlier pod of the Job was interrupted in work that is not safe to
	// repeat.
	KindBlocked Kind = "blocked"
	// KindPlanChanged: the plan is not the one that was approved.
	KindPlanChanged Kind = "plan-changed"
)

// Reason says more precisely why a step failed. It is empty if the reason is not known.
type Reason string

// The reasons of an [Error]. More may be added.
const (
	// ReasonConfig: the module, its variables or the backend settings are wrong.
	ReasonConfig Reason = "config"
	// ReasonProvider: a provider refused a change or failed.
	ReasonProvider Reason = "provider"
	// ReasonLocked: the state was locked by another run until the lock timeout was over.
	ReasonLocked Reason = "locked"
	// ReasonLockLost: someone force-unlocked this run's lock. The state was saved all the same.
	ReasonLockLost Reason = "lock-lost"
	// ReasonRBAC: the API server answered a request with Forbidden.
	ReasonRBAC Reason = "rbac"
	// ReasonCredentials: the backend, such as the state server or S3, rejected the credentials or denied access. Or the
	// login to the git server of the root failed.
	ReasonCredentials Reason = "credentials"
	// ReasonQuota: a quota of the namespace is exhausted.
	ReasonQuota Reason = "quota"
	// ReasonRegistry: a registry or the git server of the root did not answer, or answered with a server error.
	ReasonRegistry Reason = "registry"
	// ReasonBackend: the backend or the API server could not be reached.
	ReasonBackend Reason = "backend"
	// ReasonStateWrite: the runtime could not save the state; [State] says where it is now.
	ReasonStateWrite Reason = "state-write"
	// ReasonStateDamaged: the Secrets of the state do not form one intact state, so no runtime may
	// open them.
	ReasonStateDamaged Reason = "state-damaged"
	// ReasonStateTooLarge: the state, or the backup to restore, needs several Secrets, and the
	// runtime handles only one.
	ReasonStateTooLarge Reason = "state-too-large"
	// ReasonRecovery: an interrupted run has left something, such as an object that no state has, which this run cannot
	// recover without a person.
	ReasonRecovery Reason = "recovery"
	// ReasonDeadline: the run's own deadline passed.
	ReasonDeadline Reason = "deadline"
	// ReasonKilled: a child was killed by SIGKILL, probably because it ran out of memory, or
	// reported that it did.
	ReasonKilled Reason = "killed"
	// ReasonCrashed: a child ended without reporting how its step went, so it may not have saved
	// anything.
	ReasonCrashed Reason = "crashed"
	// ReasonDisk: the disk of the working directory is full.
	ReasonDisk Reason = "disk"
	// ReasonDeclined: the run waited for an approval of its plan, and got a no or no answer.
	ReasonDeclined Reason = "declined"
	// ReasonPolicy: the program of --policy has refused the plan, which was not applied.
	ReasonPolicy Reason = "policy"
	// ReasonCopy: the pod or its Job is a copy of one that a launcher has created, as after the restore of a cluster
	// from a backup. The run changed nothing.
	ReasonCopy Reason = "copy"
	// ReasonWrongPlace: the providers seem to work in another account, region or cluster than the state's objects are in.
	// The run changed nothing, unless its message says that it could not be stopped in time.
	ReasonWrongPlace Reason = "wrong-place"
	// ReasonUsage: a flag, an operation or a value is invalid.
	ReasonUsage Reason = "usage"
)

// Outcome is the outcome of a force-unlock.
type Outcome string

// The outcomes of a force-unlock.
const (
	// OutcomeReleased: the lock had this ID and is free now.
	OutcomeReleased Outcome = "released"
	// OutcomeAlreadyUnlocked: nobody held the lock.
	OutcomeAlreadyUnlocked Outcome = "already-unlocked"
	// OutcomeHeldByOther: the lock has another ID by now; it was left alone.
	OutcomeHeldByOther Outcome = "held-by-other"
	// OutcomeUnsupported: the backend cannot release a lock, or not by an ID of this form.
	OutcomeUnsupported Outcome = "unsupported"
)

// Saved says how the state of a run was saved, or that it was not.
type Saved string

// The values of Saved.
const (
	// SavedNormally: the runtime saved the state itself.
	SavedNormally Saved = "saved"
	// SavedPushed: the runner pushed the state after the runtime could not save it.
	SavedPushed Saved = "pushed"
	// SavedRescued: the state is in a rescue set of Secrets.
	SavedRescued Saved = "rescued"
	// SavedRescueDir: the state is a file in the rescue directory.
	SavedRescueDir Saved = "rescue-dir"
	// SavedLost: the state could not be saved anywhere that outlives the pod.
	SavedLost Saved = "lost"
)
