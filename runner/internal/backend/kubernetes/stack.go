package kubernetes

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// CheckName returns an error if the name of --stack may mean another state. isNew says that the stack has no state yet.
func (b *Backend) CheckName(ctx context.Context, stack *backend.Stack) (isNew bool, err error) {
	suffixes, err := b.statesNamed(ctx, stack.Name)
	if err == nil {
		err = b.checkNamesakes(ctx, stack, suffixes)
	}
	return !slices.Contains(suffixes, b.suffix), err
}

// checkNamesakes returns an error if the stack has no state yet, while another state in the namespace has the same
// name. The user may have meant the other state, and the run would create everything again. An empty state of the stack
// counts as none, because a mere plan leaves an empty state.
func (b *Backend) checkNamesakes(ctx context.Context, stack *backend.Stack, suffixes []string) error {
	i := slices.IndexFunc(suffixes, func(suffix string) bool { return suffix != b.suffix })
	if i < 0 {
		return nil
	}
	other := suffixes[i]
	own, err := b.FirstSecret(ctx)
	if err != nil || own.Inhabited || own.pointer {
		return err
	}
	return failure.Usagef("--stack %s would start a new state beside %s, which goes by the same name, and could create everything again: "+
		"to use that state, replace --stack with --unlock-stale --backend-config=in_cluster_config=true --backend-config=secret_suffix=%s, and the labels of its earlier runs; "+
		"otherwise choose another name", stack.Name, b.where(naming.StateSecret(other, 0)), other)
}

// statesNamed returns the suffixes of the states that have name as their owner or their suffix.
func (b *Backend) statesNamed(ctx context.Context, name string) (suffixes []string, _ error) {
	value, _ := naming.LabelValue(name) // the name of a stack is valid
	for _, key := range []string{naming.LabelOwnerName, naming.LabelStateSuffix} {
		selector := labels.Set{naming.LabelState: "true", key: value}
		list, err := b.secrets.ListMetadata(ctx, metav1.ListOptions{LabelSelector: selector.String()})
		if err != nil {
			return nil, classified(fmt.Errorf("list the states named %s: %w", name, err))
		}
		for _, secret := range list.Items {
			if suffix := secret.Labels[naming.LabelStateSuffix]; suffix != "" {
				suffixes = append(suffixes, suffix)
			}
		}
	}
	return suffixes, nil
}
