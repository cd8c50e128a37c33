package chunks

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// The reasons why [API.Delete] refuses to delete a state.
var (
	// ErrLocked: someone holds the state's lock.
	ErrLocked = errors.New("the state is locked")
	// ErrResources: the state still has resources, and without it nothing would know about them.
	ErrResources = errors.New("the state still has resources")
	// ErrUnreadable: the state cannot be read, so it is not known whether it has resources.
	ErrUnreadable = errors.New("the state cannot be read")
	// ErrLeased: another Job holds a lease of the object.
	ErrLeased = errors.New("another Job holds a lease")
)

// Deletion says what to delete, and what should not prevent it.
type Deletion struct {
	Object naming.Object
	// Jobs are the Jobs whose leases no longer count: that of the destroy, and any that was never
	// created.
	Jobs []string
	// StaleLock is the ID of a lock whose holder is known to be dead (lock.Stale). That lock does
	// not prevent the deletion.
	StaleLock string
	// EmptyVersion is the [Set.Version] of an encrypted state that is known to have no resources,
	// because a destroy found none in it.
	EmptyVersion string
	// AlthoughResources deletes the state even if it has resources or cannot be read.
	AlthoughResources bool
}

// Delete removes what a destroyed object leaves behind: all chunks, the lock Lease, the run lease
// and, for a cluster, the cluster's write lease. Backups and rescue sets stay.
//
// If Delete refuses, it removes nothing, and the error matches [ErrLocked], [ErrResources],
// [ErrUnreadable] or [ErrLeased]. It also removes nothing that has changed since it was read: the
// error is then the server's conflict, and the next pass can try again. What no longer exists is
// not an error, so Delete can be called again.
func (a API) Delete(ctx context.Context, d Deletion) error {
	if err := a.delete(ctx, d); err != nil {
		return fmt.Errorf("delete the state of %s: %w", d.Object, err)
	}
	return nil
}

func (a API) delete(ctx context.Context, d Deletion) error {
	set, err := a.Gather(ctx, d.Object)
	if err != nil {
		return err
	}
	leases, err := a.leases(ctx, d)
	if err != nil {
		return err
	}
	if err := d.check(set, leases); err != nil {
		return err
	}
	if err := a.deleteChunks(ctx, set.all()); err != nil {
		return err
	}
	for _, lease := range leases {
		err := a.Leases.Delete(ctx, lease.Name, exactly(&lease.ObjectMeta))
		if err != nil && !absent.Is(err) {
			return fmt.Errorf("delete lease %s: %w", lease.Name, err)
		}
	}
	return nil
}

// deleteChunks deletes the chunks in order, the first Secret (the base) last. If there are several, it first marks the
// base with annotationDeleting. After an interrupted deletion the rest of the state cannot be read, so only that mark
// shows that it had no resources and may be deleted.
func (a API) deleteChunks(ctx context.Context, chunks []*corev1.Secret) error {
	if n := len(chunks); n > 1 && !marked(chunks[n-1]) {
		base, err := a.addMetadata(ctx, chunks[n-1], metav1.ObjectMeta{Annotations: map[string]string{annotationDeleting: dataHash(chunks[n-1])}})
		if err != nil {
			return fmt.Errorf("mark secret %s: %w", chunks[n-1].Name, err)
		}
		chunks[n-1] = base
	}
	for _, secret := range chunks {
		err := a.Secrets.Delete(ctx, secret.Name, exactly(&secret.ObjectMeta))
		if err != nil && !absent.Is(err) {
			return fmt.Errorf("delete secret %s: %w", secret.Name, err)
		}
	}
	return nil
}

// annotationDeleting marks the base of a state that may be deleted. Its value is the hash of the
// base's data, so that a state written later does not count as marked.
const annotationDeleting = "captf.io/state-deleting"

func marked(base *corev1.Secret) bool { return base.Annotations[annotationDeleting] == dataHash(base) }

func dataHash(secret *corev1.Secret) string {
	sum := sha256.Sum256(secret.Data[state.DataKey])
	return hex.EncodeToString(sum[:])
}

// leases returns the existing leases of the object.
func (a API) leases(ctx context.Context, d Deletion) ([]*coordinationv1.Lease, error) {
	var leases []*coordinationv1.Lease
	for _, name := range append([]string{naming.LockLease(naming.Suffix(d.Object))}, naming.Leases(d.Object)...) {
		lease, err := a.Leases.Get(ctx, name, metav1.GetOptions{})
		switch {
		case absent.Is(err):
		case err != nil:
			return nil, fmt.Errorf("get lease %s: %w", name, err)
		default:
			leases = append(leases, lease)
		}
	}
	return leases, nil
}

// check returns an error if the state must not be deleted.
func (d Deletion) check(set *Set, leases []*coordinationv1.Lease) error {
	for _, lease := range leases {
		l := lock.FromLease(lease)
		switch {
		case !l.Held() || slices.Contains(d.Jobs, l.Holder):
		case lease.Name != naming.LockLease(naming.Suffix(d.Object)):
			return fmt.Errorf("%w: %s is held by %s: wait until it has ended", ErrLeased, lease.Name, l.Holder)
		case l.ID() != d.StaleLock:
			return fmt.Errorf("%w: %s: release it first", ErrLocked, l.Info)
		}
	}
	all := set.all()
	if d.AlthoughResources || len(all) == 0 || marked(all[len(all)-1]) {
		return nil
	}
	sum, err := set.Read(true)
	switch {
	// the state is in another backend, and only the Secret that points there is deleted
	case errors.Is(err, state.Elsewhere):
		return nil
	case errors.Is(err, state.Encrypted) && d.EmptyVersion != "" && d.EmptyVersion == set.Version():
		return nil
	case errors.Is(err, state.Mislabelled):
		return fmt.Errorf("%w: %w", ErrUnreadable, err)
	case err != nil:
		return fmt.Errorf("%w, so it may still have resources: delete it anyway if it has none: %w", ErrUnreadable, err)
	case sum.Resources > 0:
		return fmt.Errorf("%w: %d: destroy them, or delete it although it has them", ErrResources, sum.Resources)
	}
	return nil
}

// exactly returns preconditions that restrict a deletion to the version that was read.
func exactly(meta *metav1.ObjectMeta) metav1.DeleteOptions {
	return metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &meta.UID, ResourceVersion: &meta.ResourceVersion}}
}
