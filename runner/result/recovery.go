package result

// Recovery describes what the run found in the journal of earlier runs, and what it did about it.
type Recovery struct {
	// Mended is true if a partly written state was replaced by its copy from before the killed run. Pushed is true if a
	// state that an earlier run could not save was written to the backend.
	Mended bool `json:"mended,omitempty"`
	Pushed bool `json:"pushed,omitempty"`

	// The number of resources with each [Fate].
	Imported int `json:"imported,omitempty"`
	Found    int `json:"found,omitempty"`
	Remade   int `json:"remade,omitempty"`
	Pending  int `json:"pending,omitempty"`
	Unknown  int `json:"unknown,omitempty"`
	NotBegun int `json:"notBegun,omitempty"`

	// Resources lists the resources, first those that need a person's attention. It may be shorter than the counts say.
	Resources []RecoveredResource `json:"resources,omitempty"`

	// Due is true if objects still wait to be imported or looked for. No plan can be applied until the
	// operation recover, an apply or a destroy has done that.
	Due bool `json:"due,omitempty"`
}

// AwaitsRecovery reports whether the run has made a plan that cannot be applied, because a recovery is due.
// r may be nil.
func (r *Result) AwaitsRecovery() bool {
	return r != nil && r.Plan != nil && r.Recovery != nil && r.Recovery.Due
}

// RecoveredResource is a resource that an earlier run was to create, and that was in no saved state.
type RecoveredResource struct {
	Address string `json:"address"`
	ID      string `json:"id,omitempty"`
	Fate    Fate   `json:"fate"`
	// Tainted is true if this run has imported the object as tainted, so that an apply replaces it.
	Tainted bool `json:"tainted,omitempty"`
	// Unfinished is true if this run has imported and kept the object although its create was interrupted. The object
	// may lack something that no plan shows.
	Unfinished bool `json:"unfinished,omitempty"`
}

// Fate is the outcome of the recovery of one resource that an earlier run was to create.
type Fate string

// The fates.
const (
	// FatePending: the object was created, and is still in no state.
	FatePending Fate = "pending"
	// FateUnknown: the object may exist outside the state. Every run reports it until a person dismisses it.
	FateUnknown Fate = "unknown"
	// FateRemade: the resource, such as a random_password, existed only in the state that was lost, so an apply creates
	// it again.
	FateRemade Fate = "remade"
	// FateNotBegun: the create was planned, and had not begun when the journal was last written.
	FateNotBegun Fate = "not-begun"
	// FateImported: this run has imported the object by its known ID.
	FateImported Fate = "imported"
	// FateFound: no ID of the object was known. This run has found it in a provider's log or by a search, and has
	// imported it.
	FateFound Fate = "found"
)

// Checkpoint says whether the runtime saved its state after every resource, as --checkpoint asks.
type Checkpoint string

// The values of Checkpoint.
const (
	// CheckpointOn: the runtime was told to save its state after every resource, or every few seconds for a large plan.
	CheckpointOn Checkpoint = "on"
	// CheckpointOff: the runtime was not told to save its state that often, because of its version or the size of the
	// state.
	CheckpointOff Checkpoint = "off"
	// CheckpointIgnored: the runtime was told to save its state after every resource, but did not.
	CheckpointIgnored Checkpoint = "ignored"
)

// Receipts says whether an apply could read from its providers' logs which creates a cloud had accepted.
type Receipts string

// The values of Receipts.
const (
	// ReceiptsOn: the providers' debug log was read.
	ReceiptsOn Receipts = "on"
	// ReceiptsOff: the providers' debug log was not read, because of --receipts=false, an old runtime, or a system
	// without pseudo-terminals.
	ReceiptsOff Receipts = "off"
	// ReceiptsMissed: a provider's log was not understood, or a part of it was lost.
	ReceiptsMissed Receipts = "missed"
)
