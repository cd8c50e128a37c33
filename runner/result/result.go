// Package result defines the result document of a run: its schema, its encoding into the 4096 bytes
// of a termination message, and how to read it back.
//
// To write one, start with [Open] and [File.Write]. To read one, start with [Decode], then use
// [Result.Succeeded] or [Result.ExitCode].
//
// # Compatibility
//
// The document is a contract, see docs/reference/result.md. Within version 1, fields, kinds,
// reasons and outcomes may be added; none is removed or changes its meaning. Decode reads what
// older and newer writers of version 1 produce, and keeps unknown values as they are.
//
// A result never contains outputs or other values of the state.
package result

import "encoding/json"

// Version is the schema version that this package reads and writes.
const Version = 1

// Result describes one run of an operation.
type Result struct {
	Version int     `json:"version"`
	Op      string  `json:"op"`
	Image   Image   `json:"image"`
	Runtime Runtime `json:"runtime"`
	Steps   []Step  `json:"steps"`
	// Commit is the commit of a root from git, once that is fetched.
	Commit string `json:"commit,omitempty"`
	// RootDigest is a digest of the files that a root module from git uses. It is the same for two commits that differ
	// only in other root modules of the repository. It may be missing.
	RootDigest string `json:"rootDigest,omitempty"`
	// Ephemeral names the variables of an apply whose values must not be kept. [AnyVariable] stands
	// for a list that did not fit.
	Ephemeral []string `json:"ephemeral,omitempty"`
	// Providers has the versions of an apply's providers by source, such as registry.opentofu.org/hashicorp/aws.
	Providers map[string]string `json:"providers,omitempty"`
	// Modules has digests of the modules that an apply of captf launch has downloaded. Other programs should not read it.
	Modules string `json:"modules,omitempty"`
	// StateVersion is a hash of the state's Secrets as the operation has left them. It is meant for captf launch, and may
	// be missing. Other programs should not read it.
	StateVersion string `json:"stateVersion,omitempty"`
	// Targeted is true if the operation was limited to some resources. Its success says nothing
	// about the others.
	Targeted bool `json:"targeted,omitempty"`
	// Error is nil if nothing has failed so far.
	Error *Error `json:"error"`
	// Obstacles says what would stop the next apply. Like [Error.Cause] it is meant for the captf command, and other
	// programs should not read it.
	Obstacles json.RawMessage `json:"obstacles,omitempty"`
	// Changes counts what an apply or destroy did.
	Changes *Changes `json:"changes,omitempty"`
	Plan    *Plan    `json:"plan,omitempty"`
	// Drift is nil unless the operation looks for drift.
	Drift *Drift `json:"drift"`
	// FailedChecks counts the check blocks with a failed assertion. They do not make a run fail.
	FailedChecks int    `json:"failedChecks,omitempty"`
	Lock         *Lock  `json:"lock,omitempty"`
	State        *State `json:"state,omitempty"`
	// Unsaved names the resources that the run began to change and that may be missing from every
	// saved state. Without a Journal, look for them by hand, or import them.
	Unsaved *Unsaved `json:"unsaved,omitempty"`
	// Journal is where this run has recorded what it could not save. The next apply or destroy
	// recovers from there.
	Journal string `json:"journal,omitempty"`
	// Recovery is nil unless earlier runs have left something in the journal.
	Recovery   *Recovery  `json:"recovery,omitempty"`
	Checkpoint Checkpoint `json:"checkpoint,omitempty"`
	// Receipts is set by an apply whose root has a provider with a log that the runner can read.
	Receipts Receipts `json:"receipts,omitempty"`
	Env      *Env     `json:"env,omitempty"`
	// Document is where this document is stored in full: the name of a ConfigMap in the Job's
	// namespace, or the path of a file.
	Document string `json:"document,omitempty"`
	// Partial is true until the run has finished. If it is still true afterwards, the runner was
	// killed.
	Partial bool `json:"partial,omitempty"`
}

// AnyVariable in [Result.Ephemeral] says that any variable may be ephemeral.
const AnyVariable = "*"

// Image describes the module image.
type Image struct {
	Ref string `json:"ref"`
	// ProvidersMirror is true if the providers came from the image's own mirror.
	ProvidersMirror bool `json:"providersMirror"`
}

// Runtime describes the program that ran the steps.
type Runtime struct {
	// Command is the program and the arguments that precede those of each step.
	Command []string `json:"command"`
	Version string   `json:"version"`
}

// Step describes a process of the runtime that has ended.
type Step struct {
	Name    string  `json:"name"`
	Exit    int     `json:"exit"`
	Seconds Seconds `json:"seconds"`
	// Signal is the name of the signal that ended the process, such as SIGKILL.
	Signal string `json:"signal,omitempty"`
	// Attempts is how often the step was started, or 0 if it was started once.
	Attempts  int   `json:"attempts,omitempty"`
	MaxRSSKiB int64 `json:"maxRSSKiB,omitempty"`
}

// Changes counts resources by what an apply did to them.
type Changes struct {
	Add           int `json:"add"`
	Change        int `json:"change"`
	Destroy       int `json:"destroy"`
	Import        int `json:"import,omitempty"`
	Move          int `json:"move,omitempty"`
	Forget        int `json:"forget,omitempty"`
	OutputChanges int `json:"outputChanges,omitempty"`
	Actions       int `json:"actions,omitempty"` // the number of Terraform actions that were invoked
	// NotFound counts the real objects that a destroy has only removed from the state, because it did not find them.
	NotFound int `json:"notFound,omitempty"`
}

// Plan describes what a saved plan would do.
type Plan struct {
	// Hash is the plan hash, by which an apply is approved.
	Hash          string `json:"hash"`
	Create        int    `json:"create"`
	Update        int    `json:"update"`
	Replace       int    `json:"replace,omitempty"`
	Delete        int    `json:"delete"`
	OutputChanges int    `json:"outputChanges,omitempty"`
	Import        int    `json:"import,omitempty"`
	Move          int    `json:"move,omitempty"`
	Forget        int    `json:"forget,omitempty"`
	Actions       int    `json:"actions,omitempty"`
	// Elsewhere is not 0 if the plan seems to be for the wrong account, region or cluster. It counts the objects that
	// may be in another place.
	Elsewhere int `json:"elsewhere,omitempty"`
	// StateLost is true if the root module's own backend seems to have lost the state. The plan then needs an approval.
	StateLost bool `json:"stateLost,omitempty"`
	// P2 is the hash that older runners give the same plan, with the prefix "p2:". It lets a launcher recognise an
	// approval that was given under such a runner.
	P2 string `json:"p2,omitempty"`
	// Review names the Secret with the diff, in the Job's namespace.
	Review string `json:"review,omitempty"`
	// JSON is "sha256:" and the digest of the runtime's JSON for this plan, if the run has kept that.
	JSON string `json:"json,omitempty"`
	// Resources may be shorter than the counts say; then Truncated is true.
	Resources []Change `json:"resources,omitempty"`
	Truncated bool     `json:"truncated,omitempty"`
	// RestOf is set if this plan is the remainder of an approved plan that an earlier run has applied in part. It is
	// the summary of that whole plan.
	RestOf string `json:"restOf,omitempty"`
}

// Drift describes how the real infrastructure differs from the state.
type Drift struct {
	Detected bool `json:"detected"`
	Create   int  `json:"create"`
	Update   int  `json:"update"`
	Replace  int  `json:"replace"`
	Delete   int  `json:"delete"`
	// Import counts the objects that an apply would import, and EmptyState is true if the state has none of the root's
	// resources. Neither is drift, but either may mean that the run has not found the state.
	Import     int  `json:"import,omitempty"`
	EmptyState bool `json:"emptyState,omitempty"`
	// SaveSkipped is true if the drift check has chosen not to save what it has read, and SaveRefused if the backend or
	// the runtime has refused the save. In both cases the state and its outputs may be outdated.
	SaveSkipped bool `json:"saveSkipped,omitempty"`
	SaveRefused bool `json:"saveRefused,omitempty"`
	// Review names the Secret with the diff, in the Job's namespace.
	Review string `json:"review,omitempty"`
	// Resources may be shorter than the counts say; then Truncated is true.
	Resources []Change `json:"resources"`
	Truncated bool     `json:"truncated,omitempty"`
}

// Change is a change to one resource in a plan or a drift.
type Change struct {
	Address string `json:"address"`
	// Action is create, update, replace, delete, import, move, forget or forget-create.
	Action string `json:"action"`
	// AlsoImported and AlsoMoved are true if the object is imported or moved in addition to its Action. Only the
	// dialect [CAPTF] carries them.
	AlsoImported, AlsoMoved bool `json:"-"`
}

// Lock describes what the run saw of the state's lock.
type Lock struct {
	// WaitedSeconds is how long all steps together waited for the lock.
	WaitedSeconds Seconds `json:"waitedSeconds"`
	// ID, Who, Operation and Created describe the last holder that the run saw. This is another run
	// if this one had to wait, or this run itself if it was killed while it held the lock.
	ID        string `json:"id,omitempty"`
	Who       string `json:"who,omitempty"`
	Operation string `json:"operation,omitempty"`
	Created   string `json:"created,omitempty"`
	// Released is true if a killed child left this run's own lock behind and the run released it.
	Released bool `json:"released,omitempty"`
	// MaybeHeld is true if this run's own lock may still be held. Its ID is not certain then: the
	// ID field is empty, or that of a lock taken on the same host.
	MaybeHeld bool `json:"maybeHeld,omitempty"`
	// ForceUnlock is set if the run was given the ID of a stale lock.
	ForceUnlock *ForceUnlock `json:"forceUnlock,omitempty"`
}

// ForceUnlock describes what became of a stale lock whose ID was handed down to the run.
type ForceUnlock struct {
	ID      string  `json:"id"`
	Outcome Outcome `json:"outcome"`
}

// State describes where the run's state is.
type State struct {
	Saved   Saved   `json:"saved"`
	Serial  *uint64 `json:"serial,omitempty"`
	Lineage string  `json:"lineage,omitempty"`
	// Where is the location of a state that is not in its backend: its Secrets or its file. It is
	// empty if nothing is left of it.
	Where string `json:"where,omitempty"`
	// TooLarge is true if the backend has refused the state because it does not fit into a Secret.
	// A restore would be refused too. Older runners do not set it.
	TooLarge bool `json:"tooLarge,omitempty"`
}

// Unsaved describes what a run that died may have left behind that is not in its state.
type Unsaved struct {
	Count int `json:"count"`
	// Resources may have fewer elements than Count.
	Resources []UnsavedResource `json:"resources"`
	// Planned is where the [ChangeList] of the step is stored: the name of a ConfigMap in the Job's
	// namespace, or the path of a file. The list contains every unsaved resource.
	Planned string `json:"planned,omitempty"`
}

// UnsavedResource is a resource that may exist or may have changed without the state recording it.
type UnsavedResource struct {
	Address string `json:"address"`
	// Action is create, update, replace or delete.
	Action string `json:"action"`
	// ID is the provider's ID of the real object, if the provider reported one.
	ID string `json:"id,omitempty"`
}

// Env describes what the run did to the environment of its children.
type Env struct {
	// Dropped has the names of the variables that were removed, never their values.
	Dropped []string `json:"dropped"`
}

// Error describes why the run failed.
type Error struct {
	Kind   Kind   `json:"kind"`
	Reason Reason `json:"reason,omitempty"`
	// Step is the name of the step that failed. It is empty if none had started.
	Step string `json:"step"`
	// Tail is the text of the diagnostics in order, see [Tail].
	Tail      string          `json:"tail"`
	Resources []ErrorResource `json:"resources,omitempty"`
	// Cause has the facts from which the captf command works out the next step. Other programs should not read it.
	Cause json.RawMessage `json:"cause,omitempty"`
}

// ErrorResource is a resource that failed, with the reason in one line.
type ErrorResource struct {
	Address string `json:"address"`
	Summary string `json:"summary"`
}
