package copies

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// ErrIncomplete means that some Secrets of a set are missing.
var ErrIncomplete = errors.New("it is incomplete")

// Load reads the content of set, a copy of the state with this suffix, and checks its digest.
func (s Store) Load(ctx context.Context, suffix string, set Set) (*Content, error) {
	content, err := s.load(ctx, suffix, set)
	if err != nil {
		return nil, fmt.Errorf("load %s %s: %w", set.Origin, set.Name, err)
	}
	return content, nil
}

func (s Store) load(ctx context.Context, suffix string, set Set) (*Content, error) {
	if !set.Complete() {
		return nil, fmt.Errorf("%w: only %d of %d secrets exist: use another one", ErrIncomplete, len(set.there), set.Parts)
	}
	source := state.Source{Suffix: suffix, Applied: true}
	for part, name := range set.Secrets() {
		secret, err := s.Secrets.Get(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("get secret %s: %w", name, err)
		}
		source.Chunks = append(source.Chunks, state.Chunk{Name: naming.StateSecret(suffix, part), Data: secret.Data[state.DataKey]})
	}
	digest, sum, err := read(source)
	encrypted := errors.Is(err, state.Encrypted)
	switch {
	case err != nil && !encrypted:
		return nil, err
	case digest != set.Digest:
		return nil, &state.Error{Reason: state.Corrupt, Err: fmt.Errorf("its digest is %s, but was %s when it was created: use another one", digest, set.Digest)}
	}
	return &Content{Source: source, Summary: sum, Encrypted: encrypted}, nil
}

// read returns the digest and the summary of a state. For an encrypted state it returns both and an
// error.
func read(source state.Source) (digest string, sum *state.Summary, err error) {
	sum, err = source.Read()
	if sum == nil {
		return "", nil, err
	}
	doc, errOpen := source.Open()
	if errOpen != nil {
		return "", nil, errOpen
	}
	hash := sha256.New()
	if _, err := io.Copy(hash, doc); err != nil {
		return "", nil, err
	}
	return hex.EncodeToString(hash.Sum(nil)), sum, err
}
