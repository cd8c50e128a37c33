// Package clientgo connects package copies to the types of client-go, for launchers.
package clientgo

import (
	"context"
	"fmt"
	"math"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/kube/secret/core"
	"github.com/captf/captf-runner/internal/state/copies"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// State converts the Secrets of a state, as [chunks.API.Gather] has read them, to a [copies.State].
func State(set *chunks.Set) copies.State {
	s := copies.State{Object: set.Object, Source: set.Source(false)}
	if len(set.Found) > 0 {
		s.Owners = set.Found[0].OwnerReferences
	}
	if len(set.Hidden) > 0 {
		s.Mislabelled = set.CheckLabels()
	}
	return s
}

// Secrets implements [copies.Secrets] with a client of client-go.
type Secrets struct {
	Client interface {
		chunks.Secrets
		Create(ctx context.Context, secret *corev1.Secret, opts metav1.CreateOptions) (*corev1.Secret, error)
	}
}

func (s Secrets) Get(ctx context.Context, name string) (*secret.Secret, error) {
	return core.From(s.Client.Get(ctx, name, metav1.GetOptions{}))
}

func (s Secrets) List(ctx context.Context, selector string) (all []secret.Secret, err error) {
	found, err := page.Secrets(ctx, s.Client, selector, math.MaxInt)
	for _, item := range found {
		all = append(all, secret.Secret{ObjectMeta: item.ObjectMeta, Data: item.Data})
	}
	return all, err
}

func (s Secrets) Create(ctx context.Context, part *secret.Secret) error {
	_, err := s.Client.Create(ctx, core.To(part), metav1.CreateOptions{})
	return err
}

func (s Secrets) Annotate(ctx context.Context, name, key, value string) error {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, key, value)
	_, err := s.Client.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
	return err
}

func (s Secrets) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	return s.Client.Delete(ctx, name, opts)
}
