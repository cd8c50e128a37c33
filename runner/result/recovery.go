package result

// Recovery describes what the run found in the journal of earlier runs, and what it did about it.
type Recovery struct {
	// Mended is true if a torn state was replaced by its copy, Pushed if a rescued one was saved.
	Mended bool `json:"mended,omitempty"`
	Pushed bool `json:"pushed,omitempty"`

	// The number of resources with each [Fate].
	Imported int `json:"imported,omitempty"`
	Found    int `json:"found,omitempty"`
	Remade   int `json:"remade,omitempty"`
	Pending  int `json:"pending,omitempty"`
	Unknown  int `json:"unknown,omitempty"`
	NotBegun int `json:"notBegun,omitempty"`

	// Resources starts with those that need attention. It may be shorter than the counts say.
	Resources []RecoveredResource `json:"resources,omitempty"`
}

// RecoveredResource is a resource that an earlier run was to create, and that was in no saved state.
type RecoveredResource struct {
	Address string `json:"address"`
	ID      string `json:"id,omitempty"`
	Fate    Fate   `json:"fate"`
}

// Fate is what became of such a resource.
type Fate string

// The fates.
const (
	// FatePending: it was created, and is still in no state.
	FatePending Fate = "pending"
	// FateUnknown: it may exist outside the state. Every run names it until a person dismisses it.
	FateUnknown Fate = "unknown"
	// FateRemade: it lived only in the state that was lost, so an apply makes it again.
	FateRemade Fate = "remade"
	// FateNotBegun: it was planned, and had not begun when the journal was last written.
	FateNotBegun Fate = "not-begun"
	// FateImported: this run has added it to the state.
	FateImported Fate = "imported"
	// FateFound: this run has searched for it, because it had no ID to import by, and has added it to the state.
	FateFound Fate = "found"
)

// Checkpoint says what became of --checkpoint.
type Checkpoint string

// The values of Checkpoint.
const (
	// CheckpointOn: the runtime was told to save its state after every resource, or every few seconds for a large plan.
	CheckpointOn Checkpoint = "on"
	// CheckpointOff: it was not, because of its version or the size of the state.
	CheckpointOff Checkpoint = "off"
	// CheckpointIgnored: it was told to, and was seen not to.
	CheckpointIgnored Checkpoint = "ignored"
)
