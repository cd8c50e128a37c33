package inventory

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/secret/core"
	"github.com/captf/captf-runner/internal/state/preflight"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Facts reads from the cluster what [preflight.Check] needs to know about a run. An error comes from the API server.
func (n Namespace) Facts(ctx context.Context, run preflight.Run) (f preflight.Facts, err error) {
	if run.Needs(preflight.SharedObjects) {
		f.Twin, err = n.twinOf(ctx, run.Stack)
	}
	if err == nil && run.Needs(preflight.ForgottenName) {
		f.Forgotten, err = n.forgotten(ctx, run.Stack)
	}
	return f, err
}

// TwinWarning returns a warning if a destroy of the stack would delete a resource that is also in another stack's
// state. Otherwise it returns "".
func (n Namespace) TwinWarning(ctx context.Context, o naming.Object) (string, error) {
	other, err := n.twinOf(ctx, o)
	if other == nil {
		return "", err
	}
	return preflight.DescribeTwin(o, *other, n.Captf), nil
}

// ForgottenWarning returns a warning, and the time of the removal, if the stack's state was removed with captf state
// forget and the name has not been used since. Otherwise the warning is "".
func (n Namespace) ForgottenWarning(ctx context.Context, o naming.Object) (warning string, at time.Time, _ error) {
	f, err := n.forgotten(ctx, o)
	return f.Describe(o), f.At, err
}

func (n Namespace) twinOf(ctx context.Context, o naming.Object) (*preflight.Twin, error) {
	return preflight.FindTwin(ctx, core.Each(n.Client.CoreV1().Secrets(n.Name)), naming.Suffix(o))
}

func (n Namespace) forgotten(ctx context.Context, o naming.Object) (f preflight.Forgotten, _ error) {
	suffix := naming.Suffix(o)
	list, err := n.listSecrets(ctx, metav1.ListOptions{LabelSelector: naming.LabelCopySuffix + "=" + suffix})
	if err != nil {
		return f, fmt.Errorf("list the backups of %s: %w", Name(o), err)
	}
	for _, item := range list.Items {
		f.Note(item.ObjectMeta)
	}
	if f.At.IsZero() {
		return f, nil
	}
	secrets := n.Client.CoreV1().Secrets(n.Name)
	now, err := chunks.API{Secrets: secrets}.GatherByName(ctx, o)
	if err != nil {
		return f, err
	}
	f.Empty = isEmpty(now)
	// if the history cannot be read, the warning is still given
	past, _ := store.Store{Secrets: secrets}.Read(ctx, suffix)
	f.Runs = past.Runs
	return f, nil
}

// isEmpty reports whether a stack has no state, or a state without resources, such as the one that a plan leaves.
func isEmpty(set *chunks.Set) bool {
	sum, err := set.Read(false)
	return len(set.Found) == 0 || set.Unfilled() || (err == nil && sum.Resources == 0)
}
