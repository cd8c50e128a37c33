package kubernetes

import (
	"cmp"
	"context"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// Snapshot returns the state as the runtime has written it, whoever holds its lock, or nil if there is none. It returns
// an error for a state that is damaged, or that the backups show to be lost or replaced. It only reads.
func (b *Backend) Snapshot(ctx context.Context) ([]byte, error) {
	switch facts, err := b.factsByLabels(ctx); {
	case facts.Lost != nil:
		return nil, failure.New(result.ReasonStateDamaged, "", facts.Lost)
	case err != nil || facts.Unclaimed:
		return nil, err
	}
	found, err := b.Inspect(ctx, func(*lock.Info) bool { return true })
	if err := cmp.Or(err, found.Advised(failure.Hints{})); err != nil {
		return nil, err
	}
	compressed, err := b.Relayed(true).Load(ctx)
	if compressed == nil {
		return nil, classified(err)
	}
	plain, err := b.sourceOf(compressed).OpenUnlimited()
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

// factsByLabels returns the [preflight.Facts] for a plan of the stack that the backend's labels name. It returns zero
// facts if the labels name no stack, since a state without a stack has no backups to compare it with.
func (b *Backend) factsByLabels(ctx context.Context) (preflight.Facts, error) {
	// The history's annotations have the stack's name, if that is too long for a label.
	runs, err := b.metadata(ctx, history.SecretName(b.suffix))
	if err != nil && !denied(err) {
		return preflight.Facts{}, err
	}
	stack := history.OwnerOf(metav1.ObjectMeta{Namespace: b.Namespace(), Labels: b.labels, Annotations: runs.Annotations})
	stack.Cluster = b.labels[naming.LabelCluster]
	if stack.Validate() != nil || naming.Suffix(stack) != b.suffix {
		return preflight.Facts{}, nil
	}
	return b.Facts(ctx, preflight.Run{By: preflight.PlainJob, Stack: stack, Op: naming.Plan})
}
