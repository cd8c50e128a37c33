package kubernetes

import (
	"context"

	"github.com/captf/captf-runner/internal/kube"
	"github.com/captf/captf-runner/internal/state/chunked"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/state"
)

// Version returns the [chunked.Version] of the state, or "" if there is none or it cannot be read.
func (b *Backend) Version(ctx context.Context) string {
	first, _ := b.stateSecret(ctx, 0)
	return b.versionFrom(ctx, first)
}

// IsAsApplied reports whether the state is known to still have the version in [provenance.AnnotationAppliedState].
func (b *Backend) IsAsApplied(ctx context.Context) bool {
	first, _ := b.stateSecret(ctx, 0)
	if first == nil {
		return false
	}
	applied := first.Annotations[provenance.AnnotationAppliedState]
	return applied != "" && applied == b.versionFrom(ctx, first)
}

func (b *Backend) versionFrom(ctx context.Context, first *kube.Secret) string {
	if first == nil {
		return ""
	}
	var chunks []state.Chunk
	for part := 1; part < state.MaxChunks; part++ {
		secret, err := b.stateSecret(ctx, part)
		if err != nil {
			return ""
		}
		if secret == nil {
			break
		}
		chunks = append(chunks, state.Chunk{Name: secret.Name, Data: secret.Data[state.DataKey]})
	}
	return chunked.Version(append(chunks, state.Chunk{Name: first.Name, Data: first.Data[state.DataKey]}))
}
