// Package requirement stores that a stack requires an approval for each apply and destroy.
//
// The requirement is an empty Secret. It has no owner, and only [Store.Lift] and captf state purge remove it, so it outlasts a destroy.
package requirement

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	// AnnotationLifts is an annotation of a Job. Its value is the UID of a requirement's Secret, which is to be removed
	// if the Job succeeds.
	AnnotationLifts = "captf.io/lifts-require-approval"
	// Label marks the Secret. Its value is the suffix of the state.
	Label = "captf.io/require-approval"
)

// Store reads, sets and lifts one stack's requirement of an approval.
type Store struct {
	Secrets store.Secrets
	Suffix  string // the suffix of the stack's state
}

func (s Store) name() string { return approval.RequirementSecret(s.Suffix) }

// Read returns the UID of the requirement, or "" if the stack has none.
func (s Store) Read(ctx context.Context) (types.UID, error) {
	secret, err := s.Secrets.Get(ctx, s.name(), metav1.GetOptions{})
	if absent.Is(err) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("find out whether the stack requires an approval: get secret %s: %w", s.name(), err)
	}
	return secret.UID, nil
}

// Set makes the stack require an approval. It does nothing if the stack already does.
func (s Store) Set(ctx context.Context) error {
	uid, err := s.Read(ctx) // a full quota refuses a create even if the Secret exists
	if err != nil || uid != "" {
		return err
	}
	meta := metav1.ObjectMeta{Name: s.name(), Labels: map[string]string{Label: s.Suffix, naming.LabelMove: ""}}
	_, err = s.Secrets.Create(ctx, &corev1.Secret{ObjectMeta: meta}, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("store that the stack requires an approval: create secret %s: %w", s.name(), err)
	}
	return nil
}

// LabelForMove gives [naming.LabelMove] to a requirement that an earlier release has stored.
func (s Store) LabelForMove(ctx context.Context) error {
	secret, err := s.Secrets.Get(ctx, s.name(), metav1.GetOptions{})
	if err == nil && !metav1.HasLabel(secret.ObjectMeta, naming.LabelMove) {
		metav1.SetMetaDataLabel(&secret.ObjectMeta, naming.LabelMove, "")
		_, err = s.Secrets.Update(ctx, secret, metav1.UpdateOptions{})
	}
	if err != nil && !absent.Is(err) {
		return fmt.Errorf("label secret %s for clusterctl move: %w", s.name(), err)
	}
	return nil
}

// Lift deletes the requirement's Secret if it has this UID. So a requirement that somebody has set again meanwhile
// stays.
func (s Store) Lift(ctx context.Context, uid types.UID) error {
	err := s.Secrets.Delete(ctx, s.name(), metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &uid}})
	if err != nil && !absent.Is(err) && !apierrors.IsConflict(err) {
		return fmt.Errorf("delete secret %s: %w", s.name(), err)
	}
	return nil
}
