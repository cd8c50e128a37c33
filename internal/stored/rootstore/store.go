// Package rootstore keeps the files of a root module, or root, in Secrets. The config Secrets of a Job hold the root
// that its pod mounts. A [Copy] holds the root of one of an object's last applies, and outlives that Job.
package rootstore

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/upsert"
	"github.com/captf/captf-runner/internal/stored/rootslot"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/backup"
)

// Secrets is the part of client-go's SecretInterface that this package uses.
type Secrets interface {
	backup.Secrets
	Update(ctx context.Context, secret *corev1.Secret, opts metav1.UpdateOptions) (*corev1.Secret, error)
}

// Store has the roots of one object.
type Store struct {
	Secrets Secrets
	Object  naming.Object
}

// Annotations of the Secrets.
const (
	// AnnotationWritten is the time at which a config Secret was written.
	AnnotationWritten = "captf.io/written-at"
	// annotationKeep holds [Config.Keep]. It is stored because the launcher that handles the end of the Job may not be
	// the one that created it.
	annotationKeep = "captf.io/keep"
	// annotationRecord holds the description of the root module: [Config.Record] or [Copy.Record].
	annotationRecord = rootslot.Annotation
	// annotationOrigin holds [Copy.Origin]. It is the same on all Secrets of one copy, so that a partly overwritten
	// copy is recognised.
	annotationOrigin = "captf.io/copy-of"
)

// put creates a Secret, or overwrites it.
func (s Store) put(ctx context.Context, secret *corev1.Secret) (*corev1.Secret, error) {
	return upsert.Put(ctx, s.Secrets, secret)
}
