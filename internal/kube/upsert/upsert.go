// Package upsert writes a Kubernetes object that may exist already.
package upsert

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// Client writes objects of one kind.
type Client[T any] interface {
	Create(ctx context.Context, object *T, opts metav1.CreateOptions) (*T, error)
	Update(ctx context.Context, object *T, opts metav1.UpdateOptions) (*T, error)
}

// MayExist reports whether err, the error of a create, may mean that the object exists already. That includes
// Forbidden: the API server checks quotas before names, so a full quota forbids the create even of an object that
// exists.
func MayExist(err error) bool { return apierrors.IsAlreadyExists(err) || apierrors.IsForbidden(err) }

// Put creates an object, or overwrites it.
func Put[T any](ctx context.Context, client Client[T], object *T) (*T, error) {
	created, createErr := client.Create(ctx, object, metav1.CreateOptions{})
	if !MayExist(createErr) {
		return created, createErr
	}
	updated, err := client.Update(ctx, object, metav1.UpdateOptions{})
	if absent.Is(err) || (apierrors.IsForbidden(err) && apierrors.IsForbidden(createErr)) {
		return nil, createErr
	}
	return updated, err
}
