package kubernetes

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// CheckStack returns an error unless a run may do op on the state that it has only named with --stack. isNew says
// that there is no such state yet.
func (b *Backend) CheckStack(ctx context.Context, stack *backend.Stack, op naming.Op) (isNew bool, err error) {
	suffixes, err := b.statesNamed(ctx, stack.Name)
	if err == nil {
		err = b.checkNamesakes(ctx, stack, suffixes)
	}
	if err == nil && op != naming.Plan && op != naming.Drift {
		err = b.checkUnlaunched(ctx, stack, op)
	}
	return !slices.Contains(suffixes, b.suffix), err
}

// checkNamesakes refuses to start a state beside another that the stack's name may have meant. An empty state
// counts as none, because a mere plan leaves one.
func (b *Backend) checkNamesakes(ctx context.Context, stack *backend.Stack, suffixes []string) error {
	i := slices.IndexFunc(suffixes, func(suffix string) bool { return suffix != b.suffix })
	if i < 0 {
		return nil
	}
	other := suffixes[i]
	own, err := b.Place(ctx)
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

// checkUnlaunched refuses a stack that a launcher looks after. The run would pass by its demand for an approval, and
// outdate the root with which the launcher later checks and destroys the stack.
func (b *Backend) checkUnlaunched(ctx context.Context, stack *backend.Stack, op naming.Op) error {
	type mark struct{ secret, meaning string }
	marks := []mark{{approval.RequirementSecret(b.suffix), "requires an approval"}}
	for _, slot := range rootslot.All() {
		marks = append(marks, mark{slot.Secret(b.suffix), "has a root that a launcher has recorded"})
	}
	for _, m := range marks {
		_, err := b.secrets.GetMetadata(ctx, m.secret, metav1.GetOptions{})
		if err == nil {
			return failure.Usagef("stack %s %s, so --stack allows only plan and drift: use captf launch, or, to run %s without the launcher, replace --stack with %s",
				stack.Name, m.meaning, op, stack.Flags())
		}
		if !absent.Is(err) {
			return classified(fmt.Errorf("get %s: %w", b.where(m.secret), err))
		}
	}
	return nil
}
