// Package jobmark names the labels and annotations of a Job that both the launcher and the history of
// runs read. Package launch describes those that are public.
package jobmark

const (
	Op       = "captf.io/op" // a label
	Approval = "captf.io/approval"
	Scope    = "captf.io/scope"
	Outcome  = "captf.io/outcome"
	// OwnerName is the name of the object, if that is too long for a label.
	OwnerName = "captf.io/owner-name"

	// Who is the name that the API server gave the creator of the Job.
	Who = "captf.io/started-by"
	// Commit is the commit of the folder that was uploaded.
	Commit = "captf.io/commit"
	// LocalChanges is "true" if the upload differed from that commit.
	LocalChanges = "captf.io/local-changes"
	// Cancelled is "true" once somebody has cancelled the Job.
	Cancelled = "captf.io/cancelled"
	// Command is the command line of the launch, as package relaunch encodes it.
	Command = "captf.io/command"
	// PodForbidden says why the Job can never get a pod, once a launch has stopped it for that.
	PodForbidden = "captf.io/pod-forbidden"
	// Note is the value of --note.
	Note = "captf.io/note"
	// Original is the UID and the times of the Job that a launcher has created, as package original encodes them.
	Original = "captf.io/original"
	// RunnerEnded is on a Job that an injected sidecar has kept running. It is the time at which the runner ended.
	RunnerEnded = "captf.io/runner-ended"
)

// ReasonCancelled is the reason in the [Outcome] of a run that a cancel has interrupted.
const ReasonCancelled = "cancelled"

// ReasonPodRejected is the reason if a node has refused the pod, for example because it is full or is shutting down.
const ReasonPodRejected = "pod-rejected"

// ReasonPodForbidden is the reason of a Job with [PodForbidden].
const ReasonPodForbidden = "pod-forbidden"

// ReasonResumed is the reason if a later pod of a Job has refused to repeat what an earlier pod was cut off in.
const ReasonResumed = "resumed"

// PolicyMatched is in the message with which the Job controller fails a Job for its pod's end. It tells a person nothing.
const PolicyMatched = "matching FailJob rule"
