package locking

import (
	"context"
	"errors"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/state"
)

var errOutgrows = errors.New("would no longer fit into its 1 MiB, because this runtime was built with Go 1.27 or later and compresses less, " +
	"so nothing was changed: use OpenTofu 1.12 or earlier, and with that make the state smaller or move it to another backend")

// Outgrows reports whether a compressed state that fits into one Secret would be too large once the runtime writes it.
func (t *Tracker) Outgrows(ctx context.Context, compressed []byte) bool {
	// The cheapest test comes first, since the last two start the runtime.
	return tfstate.LooseSize(compressed) > state.ChunkSize && !t.steps.CanChunk(ctx) && t.steps.Runtime.CompressesLoosely(ctx)
}

// savesByItself reports whether the runtime compresses and saves the state in a command that must not fail at that.
// An edit by exec is not among those, since it changes nothing else, and may be what makes the state smaller.
func savesByItself(c step.Command) bool {
	return c.Relay == nil && (c.Changes || c.Name == step.Refresh || c.Name == step.Import)
}

// pushSlack is how much larger a compressed state may get when a runtime writes it anew.
const pushSlack = 1 << 10

// Reserve creates in advance the Secrets that a push of this state would add. A runtime overwrites the first Secret
// before it creates the next. If a quota then refused the next, the stored state would be left partly written.
func (t *Tracker) Reserve(ctx context.Context, pushed tfstate.File) error {
	secrets, inSecrets := t.backend.(backend.Secrets)
	if !inSecrets {
		return nil
	}
	chunksFor := func(size int) int { return 1 + (size+size/500+pushSlack)/state.ChunkSize } // compressors differ a little
	compressed := tfstate.Compress(pushed.Bytes)
	chunks, loose := chunksFor(len(compressed)), chunksFor(tfstate.LooseSize(compressed))
	if loose != chunks && t.steps.Runtime.CompressesLoosely(ctx) {
		chunks = loose
	}
	if chunks == 1 || !t.steps.CanChunk(ctx) {
		return nil
	}
	return secrets.Reserve(ctx, chunks)
}
