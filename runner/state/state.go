// Package state reads the states that the kubernetes backend keeps in Secrets, and says why a state cannot be read.
// Each Secret holds a chunk of the gzipped state. The first Secret is called the base.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// Start with [Source]: fill it with the Secrets of one object, listed live, and call [Source.Read]. If that fails, the
// error is an [*Error], whose [Reason] is the reason of the object's StateReadable condition. [ReadJSON] reads a state
// that is not in Secrets, and [Inputs.Hash] computes the hash that tells whether a state was made from the current
// inputs.
//
// The reader is a streaming scanner. It never decodes the attributes of resources, and apart from the outputs that it
// returns, its memory does not grow with the state.
package state

const (
	// MaxSize is the maximum size of a decompressed state in bytes.
	MaxSize = 64 << 20
	// MaxChunks is the maximum number of Secrets of one state.
	MaxChunks = 32
	// DataKey is the key in a Secret's data that holds the chunk.
	DataKey = "tfstate"
)
