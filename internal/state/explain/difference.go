package explain

// Difference describes how two states differ.
type Difference struct {
	Before Side `json:"before"`
	After  Side `json:"after"`
	// Same is true if the states are identical byte for byte.
	Same bool `json:"same"`
	// Notes explain what the serials and lineages mean, and what could not be compared.
	Notes []string `json:"notes,omitempty"`

	Added   []Reference `json:"added"`
	Removed []Reference `json:"removed"`
	// Moved has the instances that only have another address.
	Moved   []Moved  `json:"moved"`
	Changed []Change `json:"changed"`
	Outputs []Value  `json:"outputs"`
}

// Empty reports whether no difference in resources and outputs was found. If a state is encrypted,
// they were not compared, see [Difference.Encrypted].
func (d *Difference) Empty() bool {
	return len(d.Added)+len(d.Removed)+len(d.Moved)+len(d.Changed)+len(d.Outputs) == 0
}

// Encrypted reports whether at least one state is encrypted, so that resources and outputs were not
// compared.
func (d *Difference) Encrypted() bool { return d.Before.Encrypted || d.After.Encrypted }

// Side describes one of the two states.
type Side struct {
	Bytes       int64  `json:"bytes"`
	Digest      string `json:"digest"`
	ToolVersion string `json:"toolVersion,omitempty"`
	Serial      uint64 `json:"serial"`
	Lineage     string `json:"lineage,omitempty"`
	Encrypted   bool   `json:"encrypted,omitempty"`
}

// Reference identifies an instance.
type Reference struct {
	Address  string `json:"address"`
	Deposed  string `json:"deposed,omitempty"`
	Mode     string `json:"mode"`
	Provider string `json:"provider"`
}

// Moved is an instance whose address changed.
type Moved struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// Change is an instance that changed.
type Change struct {
	Reference
	// Notes describe changes other than those of attributes.
	Notes      []string `json:"notes,omitempty"`
	Attributes []Value  `json:"attributes,omitempty"`
}

// The values of [Value.Action].
const (
	Added   = "added"
	Removed = "removed"
	Changed = "changed"
)

// Value is an attribute or an output that changed.
type Value struct {
	Path   string `json:"path"` // path of the attribute, or name of the output
	Action string `json:"action"`
	// Sensitive is true if Before and After are withheld.
	Sensitive bool `json:"sensitive,omitempty"`
	// Before and After are JSON, without secrets and cut to [MaxValue] bytes. They are nil if there
	// is no value.
	Before *string `json:"before,omitempty"`
	After  *string `json:"after,omitempty"`
}

// MaxValue is the maximum length of a value in a [Difference], in bytes.
const MaxValue = 512
