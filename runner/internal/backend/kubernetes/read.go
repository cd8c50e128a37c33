package kubernetes

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/ownoutputs"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Read returns the state, which may be encrypted, or nil if there is none. It takes no lock.
func (b *Backend) Read(ctx context.Context) ([]byte, error) {
	return b.readFrom(ctx, naming.StateSecret(b.suffix, 0))
}

func (b *Backend) readFrom(ctx context.Context, first string) ([]byte, error) {
	var compressed []byte
	for part := range state.MaxChunks {
		secret, err := b.state.Get(ctx, naming.Part(first, part))
		if err != nil {
			return nil, err
		}
		if secret == nil {
			break
		}
		compressed = append(compressed, secret.Data[state.DataKey]...)
	}
	if compressed == nil {
		return nil, nil
	}
	return tfstate.Decompress(bytes.NewReader(compressed))
}

// Outputs returns the outputs of the state in a workspace, where "" is the default one. For an encrypted state they come
// from the copy that its last Job has left, which has no sensitive values.
func (b *Backend) Outputs(ctx context.Context, workspace string) (map[string]state.Output, error) {
	first := "tfstate-" + cmp.Or(workspace, backend.DefaultWorkspace) + "-" + b.suffix
	plain, err := b.readFrom(ctx, first)
	if plain == nil {
		return nil, cmp.Or(err, b.missing(first))
	}
	summary, err := state.ReadJSON(bytes.NewReader(plain))
	if err == nil {
		return summary.Outputs, nil
	}
	if errors.Is(err, state.Encrypted) {
		encrypted, _ := b.state.Get(ctx, first)
		copied, _ := b.state.Get(ctx, ownoutputs.SecretName(b.suffix))
		if encrypted != nil && copied != nil {
			if outputs, isCurrent := ownoutputs.DecodeForEncrypted(copied.Data, encrypted.Data); isCurrent {
				return outputs, nil
			}
		}
	}
	return nil, err
}
