// Package jobmark names the labels and annotations of a Job that both the launcher and the history of runs read.
// Package launch documents the public ones.
package jobmark

const (
	Op       = "captf.io/op" // the label with the operation; all other keys here are annotations
	Approval = "captf.io/approval"
	Scope    = "captf.io/scope"
	Outcome  = "captf.io/outcome"
	// InputsHash is the hash of the inputs that a controller has given the Job.
	InputsHash = "captf.io/inputs-hash"
	// OwnerName has the stack's name, if that is too long for a label.
	OwnerName = "captf.io/owner-name"

	// Who is the name that the API server gave the creator of the Job.
	Who = "captf.io/started-by"
	// Commit is the git commit of the folder that was uploaded as the root module.
	Commit = "captf.io/commit"
	// LocalChanges is "true" if the uploaded files differed from [Commit].
	LocalChanges = "captf.io/local-changes"
	// Cancelled is "true" once somebody has cancelled the Job.
	Cancelled = "captf.io/cancelled"
	// Command is the command line of the launch, as package relaunch encodes it.
	Command = "captf.io/command"
	// PodForbidden is set when a launch stops a Job because it can never get a pod. Its value is the reason.
	PodForbidden = "captf.io/pod-forbidden"
	// Note is the value of --note.
	Note = "captf.io/note"
	// Warning is what the launch has to tell whoever reviews the Job's plan.
	Warning = "captf.io/warning"
	// Provisional marks a plan that has read the outputs of a stack whose own plan may change them. Nobody is shown its
	// hash. The value is a message that explains this.
	Provisional = "captf.io/provisional"
	// Original is the UID and the times of the Job that a launcher has created, as package original encodes them.
	Original = "captf.io/original"
	// RunnerEnded is set on a Job that an injected sidecar has kept running after the runner exited. Its value is the
	// time of that exit.
	RunnerEnded = "captf.io/runner-ended"
)

// LongCommand takes the place of a value of [Command] that is too long to keep.
const LongCommand = "too-long"

// ReasonCancelled is the reason in the [Outcome] of a run that a cancel has interrupted.
const ReasonCancelled = "cancelled"

// ReasonPodRejected is the reason if a node has refused the pod, for example because it is full or is shutting down.
const ReasonPodRejected = "pod-rejected"

// ReasonPodForbidden is the reason of a Job with [PodForbidden].
const ReasonPodForbidden = "pod-forbidden"

// ReasonResumed is the reason if a later pod of a Job has refused to repeat the work during which an earlier pod was
// interrupted.
const ReasonResumed = "resumed"

// PolicyMatched is part of the Job controller's message when a podFailurePolicy has failed a Job. It identifies that
// message, which tells a person nothing about the cause.
const PolicyMatched = "matching FailJob rule"
