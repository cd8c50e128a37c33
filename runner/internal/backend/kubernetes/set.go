package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube"
	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// loadSet joins the Secrets of a copy of a state, given the name of the first. It stops at the limit, or at the first
// Secret that is missing. The error matches fs.ErrNotExist if there is no Secret at all.
func (b *Backend) loadSet(ctx context.Context, first string, limit int) (compressed []byte, parts int, err error) {
	for ; parts < limit; parts++ {
		data, err := b.chunk(ctx, naming.Part(first, parts))
		if errors.Is(err, fs.ErrNotExist) && parts > 0 {
			break
		}
		if err != nil {
			return nil, 0, err
		}
		compressed = append(compressed, data...)
	}
	return compressed, parts, nil
}

// dropSet deletes the Secrets of a copy of a state.
func (b *Backend) dropSet(ctx context.Context, first string) error {
	for part := 0; ; part++ {
		if err := b.secrets.Delete(ctx, naming.Part(first, part), metav1.DeleteOptions{}); absent.Is(err) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// chunk returns the data of a Secret. The error matches fs.ErrNotExist if there is none.
func (b *Backend) chunk(ctx context.Context, name string) ([]byte, error) {
	secret, err := b.state.Get(ctx, name)
	if secret == nil {
		return nil, cmp.Or(err, b.missing(name))
	}
	return secret.Data[state.DataKey], nil
}

func (b *Backend) missing(name string) error {
	return fmt.Errorf("%s: %w", b.where(name), fs.ErrNotExist)
}

// stateSecret returns the Secret with a part of the state, or nil if there is none.
func (b *Backend) stateSecret(ctx context.Context, part int) (*kube.Secret, error) {
	return b.state.Get(ctx, naming.StateSecret(b.suffix, part))
}

// sourceOf takes data for the only chunk of the state.
func (b *Backend) sourceOf(data []byte) state.Source {
	return state.Source{Suffix: b.suffix, Chunks: []state.Chunk{{Name: naming.StateSecret(b.suffix, 0), Data: data}}}
}
