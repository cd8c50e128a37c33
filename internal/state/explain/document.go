// Package explain describes a state, or the difference between two states, to people, without ever
// showing a sensitive value.
//
// A controller does not need this package. It is for command lines such as captf.
//
// [Read] describes one state: who wrote it, what its serial and lineage mean for the next write,
// what it contains by module, type and provider, where its sensitive values are, and what to check
// before pushing it, or before moving or removing something in it. [Diff] compares two states. Both
// results have JSON tags, and a WriteText method for people.
//
// The input is the state as plain JSON, for example from state.Source.Open. If OpenTofu encrypted
// it, only its unencrypted metadata is described.
//
// # What is never shown
//
// Read shows no values at all, and hides sensitive ones that occur in keys. Diff shows values,
// except for secrets:
//
//   - values that either state marks as sensitive (sensitive_attributes, or a sensitive output)
//   - values whose name or resource type indicates a secret (redact.SecretName, and more names
//     that indicate one in a state)
//   - values that look like a secret (a private key in PEM, a URL or connection string with a
//     password)
//   - the private data of providers
//
// It also hides the text of such a value inside other values and keys.
//
// # Memory
//
// Read keeps the names and the secrets of a state in memory, and one resource at a time. Diff keeps
// the instances of the first state, and one resource of the second at a time.
package explain

// Document describes a state.
type Document struct {
	Bytes  int64  `json:"bytes"`
	Digest string `json:"digest"` // "sha256:" and the hex digest

	FormatVersion int    `json:"formatVersion,omitempty"`
	ToolVersion   string `json:"toolVersion,omitempty"` // version of the program that wrote the state
	// Runtime is the program that wrote the state, as far as its providers show: "OpenTofu",
	// "Terraform" or empty.
	Runtime string `json:"runtime,omitempty"`
	// Serial is only meaningful if Lineage is not empty: an encrypted state may show neither.
	Serial     uint64      `json:"serial"`
	Lineage    string      `json:"lineage,omitempty"`
	Encryption *Encryption `json:"encryption,omitempty"`

	// NextWrite describes what serial and lineage mean for the next write.
	NextWrite []string `json:"nextWrite"`

	Modules   []Count     `json:"modules,omitempty"`
	Types     []Count     `json:"types,omitempty"`
	Providers []Count     `json:"providers,omitempty"`
	Resources []Resource  `json:"resources,omitempty"`
	Outputs   []Output    `json:"outputs,omitempty"`
	Sensitive []Sensitive `json:"sensitive,omitempty"`
	Checks    []Check     `json:"checks,omitempty"`

	Advice []Advice `json:"advice"`
}

// Encryption is what a state that OpenTofu encrypted shows about its encryption.
type Encryption struct {
	Version string `json:"version"`
	// KeyProviders names the key providers that are needed to decrypt the state.
	KeyProviders []string `json:"keyProviders,omitempty"`
}

// Count says how much of a state belongs to a module, a type or a provider.
type Count struct {
	Name string `json:"name"`
	// Resources and Instances count managed resources.
	Resources int `json:"resources"`
	Instances int `json:"instances"`
	// Data is the number of instances of data sources.
	Data int `json:"data"`
}

// Resource is a resource or a data source.
type Resource struct {
	Address  string `json:"address"`
	Module   string `json:"module,omitempty"` // empty for the root module
	Mode     string `json:"mode"`             // "managed" or "data"
	Type     string `json:"type"`
	Name     string `json:"name"`
	Provider string `json:"provider"` // hostname/namespace/type, and .ALIAS if there is one

	Instances []Instance `json:"instances"`
	// DependsOn and NeededBy have the addresses of resources.
	DependsOn []string `json:"dependsOn,omitempty"`
	NeededBy  []string `json:"neededBy,omitempty"`
}

// Managed reports whether r is a managed resource, not a data source.
func (r Resource) Managed() bool { return r.Mode == modeManaged }

// Instance is an instance of a resource.
type Instance struct {
	Address string `json:"address"`
	// Deposed is the key of an object that was replaced but not yet destroyed. Otherwise it is
	// empty.
	Deposed             string `json:"deposed,omitempty"`
	Tainted             bool   `json:"tainted,omitempty"`
	CreateBeforeDestroy bool   `json:"createBeforeDestroy,omitempty"`
}

// Output is an output of the root module.
type Output struct {
	Name      string `json:"name"`
	Type      string `json:"type"` // as JSON
	Sensitive bool   `json:"sensitive"`
}

// The values of [Sensitive.Why].
const (
	Marked = "marked" // the state marks it as sensitive
	Named  = "named"  // its name, its resource type or the value itself indicates a secret
)

// Sensitive is the location of a sensitive value.
type Sensitive struct {
	Address string `json:"address"`        // address of an instance, or output.NAME
	Path    string `json:"path,omitempty"` // path of an attribute; empty for an output
	Why     string `json:"why"`            // Marked or Named
}

// Check is the result of a check block, a condition or a validation.
type Check struct {
	Address string `json:"address"`
	Status  string `json:"status"` // "pass", "fail", "error" or "unknown"
}

// The values of [Advice.Topic].
const (
	Push   = "push"
	Move   = "move"
	Remove = "remove"
	Keep   = "keep" // advice on keeping copies of the state
)

// Advice is something to check before doing something with the state.
type Advice struct {
	Topic string `json:"topic"`
	Text  string `json:"text"`
}
