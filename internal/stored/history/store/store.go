// Package store reads and writes the histories of a namespace, with their approvals and journals, and removes those that have expired.
package store

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
)

// Secrets is the part of client-go's SecretInterface that this package uses. It must not read from a cache.
type Secrets interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Secret, error)
	List(ctx context.Context, opts metav1.ListOptions) (*corev1.SecretList, error)
	Create(ctx context.Context, secret *corev1.Secret, opts metav1.CreateOptions) (*corev1.Secret, error)
	Update(ctx context.Context, secret *corev1.Secret, opts metav1.UpdateOptions) (*corev1.Secret, error)
	Delete(ctx context.Context, name string, opts metav1.DeleteOptions) error
}

// Store has the histories of one namespace.
type Store struct{ Secrets Secrets }

// End adds these runs to the history, and records that the state was deleted at now. [Store.Expire] counts the
// retention from that time.
func (s Store) End(ctx context.Context, o naming.Object, now time.Time, runs ...history.Run) error {
	return s.Change(ctx, o, func(h history.History) history.History {
		h = h.With(runs...)
		if h.Destroyed.IsZero() {
			h.Destroyed = now.UTC().Truncate(time.Second)
		}
		return h
	})
}

// Expire removes the histories, logs and used approvals of the states that were destroyed over [history.Retention] ago.
// For each such stack it first calls removeJobs, and keeps the history if that fails.
func (s Store) Expire(ctx context.Context, now time.Time, removeJobs func(context.Context, naming.Object) error) error {
	cutoff := now.Add(-history.Retention)
	list, err := s.Secrets.List(ctx, metav1.ListOptions{LabelSelector: fmt.Sprintf("%s,%s<%d", history.Label, history.LabelDestroyed, cutoff.Unix())})
	if err != nil {
		return fmt.Errorf("list the expired histories: %w", err)
	}
	for _, secret := range list.Items {
		if err := s.remove(ctx, secret.ObjectMeta, cutoff, removeJobs); err != nil {
			return fmt.Errorf("remove the expired history %s: %w", secret.Name, err)
		}
	}
	return nil
}

// remove deletes an expired history, with its stack's Jobs, logs and approvals. It deletes the history last, because
// without it a later call would not find the rest. It deletes nothing if the stack has a state again.
func (s Store) remove(ctx context.Context, expired metav1.ObjectMeta, cutoff time.Time, removeJobs func(context.Context, naming.Object) error) error {
	suffix := expired.Labels[history.Label]
	if expired.Name != history.SecretName(suffix) {
		return nil // somebody has copied the Secret under another name
	}
	// Keep everything if the stack has a state again, as after a push, or a run of a launcher that keeps no history.
	_, err := s.Secrets.Get(ctx, naming.StateSecret(suffix, 0), metav1.GetOptions{})
	if !absent.Is(err) {
		return err
	}
	owner := history.OwnerOf(expired)
	if owner.Validate() == nil && naming.Suffix(owner) == suffix {
		if err := removeJobs(ctx, owner); err != nil {
			return err
		}
	}
	logs, err := s.Secrets.List(ctx, metav1.ListOptions{LabelSelector: history.LabelLog + "=" + suffix})
	if err != nil {
		return err
	}
	for _, log := range logs.Items {
		if log.CreationTimestamp.After(cutoff) || log.Name != history.LogName(history.FromLog(log.ObjectMeta).UID) {
			continue
		}
		if err := s.deleteUnchanged(ctx, log.ObjectMeta); err != nil {
			return err
		}
	}
	if err := s.removeApprovals(ctx, suffix); err != nil {
		return err
	}
	return s.deleteUnchanged(ctx, expired)
}

func (s Store) deleteUnchanged(ctx context.Context, read metav1.ObjectMeta) error {
	err := s.Secrets.Delete(ctx, read.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &read.ResourceVersion}})
	if absent.Is(err) || apierrors.IsConflict(err) {
		return nil
	}
	return err
}
