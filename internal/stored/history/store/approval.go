package store

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/naming"
)

// EndApproval ends the approval with this hash, even if its apply has not begun yet. With an empty hash, it ends the
// approval of whichever apply is unfinished. cause is a noun for a later run's message, such as "a cancel".
func (s Store) EndApproval(ctx context.Context, o naming.Object, cause, hash string) error {
	return s.Approvals(naming.Suffix(o)).Update(ctx, func(record *approval.Ledger) bool {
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

// CancelWaits records that a person has cancelled an apply while it waited for interrupted updates, so that the next
// apply does not wait for them again. It does nothing if no apply was waiting.
func (s Store) CancelWaits(ctx context.Context, o naming.Object) error {
	return s.Approvals(naming.Suffix(o)).Update(ctx, (*approval.Ledger).CancelWaits)
}

// Approvals returns a handle for the [approval.Ledger] of the state with this suffix.
func (s Store) Approvals(suffix string) approval.Handle {
	labels := map[string]string{approval.Label: suffix, naming.LabelMove: ""}
	return approval.Handle{Store: &document{secrets: s.Secrets, name: approval.SecretName(suffix), key: approval.DataKey, labels: labels}}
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
