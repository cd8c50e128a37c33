package kubernetes

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// CheckStack returns an error unless a run may do op on the state that it has only named with --stack.
func (b *Backend) CheckStack(ctx context.Context, stack *backend.Stack, op naming.Op) error {
	if err := b.checkNamesake(ctx, stack); err != nil {
		return err
	}
	if op == naming.Plan || op == naming.Drift {
		return nil
	}
	return b.checkUnlaunched(ctx, stack, op)
}

// checkNamesake refuses to start a state beside another that the stack's name may have meant. An empty state
// counts as none, because a mere plan leaves one.
func (b *Backend) checkNamesake(ctx context.Context, stack *backend.Stack) error {
	other, err := b.findNamesake(ctx, stack.Name)
	if other == "" {
		return err
	}
	own, err := b.Place(ctx)
	if err != nil || own.Inhabited || own.pointer {
		return err
	}
	return failure.Usagef("--stack %s would start a new state beside %s, which goes by the same name, and could create everything again: "+
		"to use that state, replace --stack with --unlock-stale --backend-config=in_cluster_config=true --backend-config=secret_suffix=%s, and the labels of its earlier runs; "+
		"otherwise choose another name", stack.Name, b.where(naming.StateSecret(other, 0)), other)
}

// findNamesake returns the suffix of another state that has name as its owner or its suffix, or "".
func (b *Backend) findNamesake(ctx context.Context, name string) (string, error) {
	value, _ := naming.LabelValue(name) // the name of a stack is valid
	for _, key := range []string{naming.LabelOwnerName, naming.LabelStateSuffix} {
		selector := labels.Set{naming.LabelState: "true", key: value}
		list, err := b.secrets.ListMetadata(ctx, metav1.ListOptions{LabelSelector: selector.String()})
		if err != nil {
			return "", classified(fmt.Errorf("list the states named %s: %w", name, err))
		}
		for _, secret := range list.Items {
			if suffix := secret.Labels[naming.LabelStateSuffix]; suffix != "" && suffix != b.suffix {
				return suffix, nil
			}
		}
	}
	return "", nil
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
