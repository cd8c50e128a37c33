// Package chunks manages the Secrets of the API server that hold the chunks of a state. The first of them is called the
// base. To adopt a state is to give its Secrets an owner reference to its object.
//
// A controller that calls Reconcile of package launch does not need this package, because the launcher uses it.
//
// [API.Gather] reads them live, and [Set.Read] summarises the state or says why it cannot be read. [Set.CheckLabels]
// must succeed before a Job is launched: a runtime that does not find its state by its labels starts with an empty one.
// [API.Adopt] makes the object an owner of the Secrets after an apply or a restore, [API.Repair] does so again where
// that was lost, and [API.Delete] removes them after a destroy.
//
// [Secrets] and [Leases] must read live: with a cache behind them, none of this is safe.
package chunks

import (
	"context"
	"encoding/json"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/runner/lock"
)

// Secrets reads and writes the Secrets of one namespace, live. The SecretInterface of client-go
// implements it.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error)
	Patch(ctx context.Context, name string, kind types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*corev1.Secret, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Leases reads and writes the Leases of one namespace, live. The LeaseInterface of client-go
// implements it.
type Leases interface {
	lock.Getter
	Patch(ctx context.Context, name string, kind types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*coordinationv1.Lease, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// API gives access to the chunks and leases of the objects of one namespace. [API.Gather] needs
// only Secrets.
type API struct {
	Secrets Secrets
	Leases  Leases
}

// addMetadata adds labels or annotations to a Secret, unless that has changed since it was read.
func (a API) addMetadata(ctx context.Context, secret *corev1.Secret, add metav1.ObjectMeta) (*corev1.Secret, error) {
	add.ResourceVersion = secret.ResourceVersion
	patch, _ := json.Marshal(metav1.PartialObjectMetadata{ObjectMeta: add}) // cannot fail for strings
	return a.Secrets.Patch(ctx, secret.Name, types.MergePatchType, patch, metav1.PatchOptions{})
}
