package store

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/naming"
)

// EndApproval ends the approval with this hash, even if its apply has not begun yet. With an empty hash, it ends the
// approval of whichever apply is unfinished. cause is a noun for a later run's message, such as "a cancel".
func (s Store) EndApproval(ctx context.Context, o naming.Object, cause, hash string) error {
	return s.changeApprovals(ctx, naming.Suffix(o), "end the approval", func(record *approval.Ledger) bool {
		if hash == "" && !record.Last.Unfinished() {
			return false
		}
		if hash == "" || record.Last.ApprovedBy(hash) {
			record.End(cause)
		}
		record.Use(hash)
		return true
	})
}

// CancelWaits records that a person has cancelled an apply's wait for updates that were cut off, if there was one.
func (s Store) CancelWaits(ctx context.Context, o naming.Object) error {
	return s.changeApprovals(ctx, naming.Suffix(o), "end the wait for an update", (*approval.Ledger).CancelWaits)
}

// Approvals returns the record of a state, which is zero if there is none.
func (s Store) Approvals(ctx context.Context, suffix string) (record approval.Ledger, err error) {
	err = s.changeApprovals(ctx, suffix, "read the record", func(stored *approval.Ledger) bool {
		record = *stored
		return false
	})
	return record, err
}

// DismissUpdates forgets the cut-off updates and actions with these addresses.
func (s Store) DismissUpdates(ctx context.Context, suffix string, addresses []string) error {
	return s.changeApprovals(ctx, suffix, "dismiss an update", func(record *approval.Ledger) bool {
		return record.Dismiss(addresses...)
	})
}

// changeApprovals stores the record if change reports that it has changed it. purpose begins the text of an error.
func (s Store) changeApprovals(ctx context.Context, suffix, purpose string, change func(*approval.Ledger) bool) error {
	for {
		err := s.swapApprovals(ctx, suffix, change)
		if err == nil {
			return nil
		}
		if !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("%s in secret %s: %w", purpose, approval.SecretName(suffix), err)
		}
	}
}

func (s Store) swapApprovals(ctx context.Context, suffix string, change func(*approval.Ledger) bool) error {
	name := approval.SecretName(suffix)
	secret, err := s.Secrets.Get(ctx, name, metav1.GetOptions{})
	isNew := absent.Is(err)
	if isNew {
		secret = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{approval.Label: suffix, naming.LabelMove: ""}}}
	} else if err != nil {
		return err
	}
	record, err := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
	if err != nil || !change(&record) {
		return err
	}
	data := record.Stored()
	if data == nil {
		return s.Secrets.Delete(ctx, name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{ResourceVersion: &secret.ResourceVersion}})
	}
	secret.Data = map[string][]byte{approval.DataKey: data}
	if isNew {
		_, err = s.Secrets.Create(ctx, secret, metav1.CreateOptions{})
		return err
	}
	_, err = s.Secrets.Update(ctx, secret, metav1.UpdateOptions{})
	return err
}

// removeApprovals deletes what is kept of a state's approvals.
func (s Store) removeApprovals(ctx context.Context, suffix string) error {
	for _, name := range []string{approval.PlanSecretName(suffix), approval.SecretName(suffix)} {
		err := s.Secrets.Delete(ctx, name, metav1.DeleteOptions{})
		if err != nil && !absent.Is(err) {
			return err
		}
	}
	return nil
}
