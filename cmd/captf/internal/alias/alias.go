// Package alias lets package launch and its helpers work on a state that is stored under another suffix than the one
// derived from its stack, as after a restore into a namespace with another name. The suffix is the part of the Secrets'
// names that identifies the stack.
//
// Those packages derive every name from the stack, and a suffix does not tell which namespace it was derived from. So
// the clients of this package exchange the two suffixes in each request, and exchange them back in its answer.
package alias

import (
	"context"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// View makes the Secrets and Leases of a state appear under the suffix that is derived from the stack (own), although
// they are stored under another suffix (stored). If the two suffixes are the same, it changes nothing.
type View struct{ own, stored string }

// New returns the view in which the state with this suffix appears as the state of the stack o.
func New(o naming.Object, suffix string) View { return View{own: naming.Suffix(o), stored: suffix} }

// Stored replaces the stack's own suffix in a name or a message with the stored one, so that the text names the Secrets
// that really exist.
func (v View) Stored(text string) string { return strings.ReplaceAll(text, v.own, v.stored) }

// Error returns err with [View.Stored] applied to its message. It returns nil for nil.
func (v View) Error(err error) error {
	if err == nil {
		return nil
	}
	return storedError{cause: err, message: v.Stored(err.Error())}
}

type storedError struct {
	cause   error
	message string
}

func (e storedError) Error() string { return e.message }
func (e storedError) Unwrap() error { return e.cause }

// Swap replaces each of the two suffixes in text with the other. Because it works in both directions, a request for the
// stack's state never reaches the Secrets that really have the stack's own suffix.
func (v View) Swap(text string) string {
	return strings.NewReplacer(v.own, v.stored, v.stored, v.own).Replace(text)
}

func (v View) swapIn(meta *metav1.ObjectMeta) {
	meta.Name = v.Swap(meta.Name)
	for key, value := range meta.Labels {
		meta.Labels[key] = v.Swap(value)
	}
}

// Secrets wraps a client so that it exchanges the two suffixes in the names and labels of Secrets.
func (v View) Secrets(client launch.Secrets) launch.Secrets { return secrets{v, client} }

type secrets struct {
	view   View
	client launch.Secrets
}

func (s secrets) swapped(secret *corev1.Secret) *corev1.Secret {
	if secret == nil {
		return nil
	}
	other := *secret
	other.ObjectMeta = *secret.ObjectMeta.DeepCopy()
	s.view.swapIn(&other.ObjectMeta)
	return &other
}

func (s secrets) Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error) {
	secret, err := s.client.Get(ctx, s.view.Swap(name), opts)
	return s.swapped(secret), err
}

func (s secrets) List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error) {
	opts.LabelSelector = s.view.Swap(opts.LabelSelector)
	list, err := s.client.List(ctx, opts)
	if err != nil {
		return nil, err
	}
	for i := range list.Items {
		s.view.swapIn(&list.Items[i].ObjectMeta)
	}
	return list, nil
}

func (s secrets) Create(ctx context.Context, secret *corev1.Secret, opts metav1.CreateOptions) (*corev1.Secret, error) {
	created, err := s.client.Create(ctx, s.swapped(secret), opts)
	return s.swapped(created), err
}

func (s secrets) Update(ctx context.Context, secret *corev1.Secret, opts metav1.UpdateOptions) (*corev1.Secret, error) {
	updated, err := s.client.Update(ctx, s.swapped(secret), opts)
	return s.swapped(updated), err
}

// Patch exchanges the suffixes in the Secret's name, but not in the patch. So the patch must not contain a suffix.
func (s secrets) Patch(ctx context.Context, name string, kind types.PatchType, patch []byte, opts metav1.PatchOptions, subresources ...string) (*corev1.Secret, error) {
	patched, err := s.client.Patch(ctx, s.view.Swap(name), kind, patch, opts, subresources...)
	return s.swapped(patched), err
}

func (s secrets) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	return s.client.Delete(ctx, s.view.Swap(name), opts)
}

// Leases wraps a client so that it exchanges the two suffixes in the names and labels of Leases.
func (v View) Leases(client chunks.Leases) chunks.Leases { return leases{v, client} }

type leases struct {
	view   View
	client chunks.Leases
}

func (l leases) answer(lease *coordinationv1.Lease, err error) (*coordinationv1.Lease, error) {
	if err != nil {
		return nil, err
	}
	l.view.swapIn(&lease.ObjectMeta)
	return lease, nil
}

func (l leases) Get(ctx context.Context, name string, opts metav1.GetOptions) (*coordinationv1.Lease, error) {
	return l.answer(l.client.Get(ctx, l.view.Swap(name), opts))
}

func (l leases) Patch(ctx context.Context, name string, kind types.PatchType, patch []byte, opts metav1.PatchOptions, subresources ...string) (*coordinationv1.Lease, error) {
	return l.answer(l.client.Patch(ctx, l.view.Swap(name), kind, patch, opts, subresources...))
}

func (l leases) Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error {
	return l.client.Delete(ctx, l.view.Swap(name), opts)
}
