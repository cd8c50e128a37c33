package kubernetes

import (
	"context"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// IsSeenInUse reports whether the state may have resources, has a pending journal, or is a pointer to another backend.
// It returns false if this account may not read the state, since a runtime with the same account could not use the
// state either.
func (b *Backend) IsSeenInUse(ctx context.Context) (bool, error) {
	first, err := b.FirstSecret(ctx)
	if failure.ReasonOf(err) == result.ReasonRBAC {
		return false, nil
	}
	return first.Inhabited || first.pointer, err
}

// WorkspaceIsInUse reports whether another workspace than default may have resources under the state's suffix.
func (b *Backend) WorkspaceIsInUse(ctx context.Context, workspace string) (bool, error) {
	name := "tfstate-" + workspace + "-" + b.suffix
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return false, nil
	}
	secret, err := b.state.Get(ctx, name)
	if err != nil {
		return false, classified(err)
	}
	inUse, _ := b.contentOf(secret)
	return inUse, nil
}
