package chunks

import (
	"context"
	"fmt"
	"slices"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Owner is the object as it appears in an owner reference. The reference is never a controller
// reference and never blocks the deletion of the owner.
type Owner struct {
	APIVersion string
	Kind       string
	Name       string
	UID        types.UID
}

// Adoption says what the metadata of every chunk should be.
type Adoption struct {
	Owner Owner
	// InputsHash is the inputs hash of the Job that made the state. If it is empty, the existing
	// one stays.
	InputsHash string
	// LockIsStale is true if the holder of the lock is known to be dead (lock.Stale). The lock
	// Lease is then adopted although it is held.
	LockIsStale bool
	// Disown removes the object's owner reference instead, so that the state outlives it.
	Disown bool
	// Lock is the lock Lease if the caller has just read it, which saves a request. It may be nil.
	Lock *coordinationv1.Lease
}

// Adopted says what an adoption did.
type Adopted struct {
	// Changed has the names of the Secrets and the Lease that were written.
	Changed []string
	// Left is the name of the lock Lease if it was not written because the lock is held: the write
	// could make the holder fail to release it.
	Left string
	// Set is the state as the adoption has left it, so that the caller need not gather it again. It is nil if someone
	// else has changed a Secret meanwhile, or if a chunk was in [Set.Hidden].
	Set *Set
}

// Adopt makes the object an owner of every chunk and of the lock Lease, adds the labels by which the backend finds the
// state, and finally writes the inputs hash to the base Secret. With [Adoption.Disown] it removes the object's owner
// references instead of adding them. It leaves the Lease alone while the lock is held, unless [Adoption.LockIsStale] is
// set.
//
// It writes only metadata, only where something has to change, and only over the version that it read. If a Secret was
// changed in between, Adopt reads it again and retries a few times, so it never undoes the write of someone else. An
// inputs hash that another adoption wrote in the meantime stays.
//
// After an error, gather and adopt again in the next pass; what was already written stays.
func (a API) Adopt(ctx context.Context, set *Set, want Adoption) (Adopted, error) {
	var done Adopted
	p, err := newPlan(set, want)
	if err != nil {
		return done, fmt.Errorf("adopt the state of %s: %w", set.Object, err)
	}
	after := &Set{Object: set.Object, Found: slices.Clone(set.Found), Hidden: slices.Clone(set.Hidden)}
	current := len(set.Hidden) == 0
	for _, secret := range after.all() {
		changed, moved, err := a.adoptSecret(ctx, p, secret)
		if err != nil {
			return done, fmt.Errorf("adopt the state of %s: %w", set.Object, err)
		}
		current = current && !moved
		if changed {
			done.Changed = append(done.Changed, secret.Name)
		}
	}
	if err := a.adoptLease(ctx, p, &done); err != nil {
		return done, fmt.Errorf("adopt the state of %s: %w", set.Object, err)
	}
	if current {
		done.Set = after
	}
	return done, nil
}

// adoptSecret patches the metadata of one Secret as p says, and replaces *gathered by what it has written. moved is
// true if someone else has changed the Secret since it was gathered.
func (a API) adoptSecret(ctx context.Context, p plan, gathered *corev1.Secret) (changed, moved bool, err error) {
	secret, name, hash := gathered, gathered.Name, ""
	if name == p.base {
		hash = p.want.InputsHash
	}
	carried := secret.Annotations[state.AnnotationInputsHash]
	err = retry(ctx, func() error {
		if secret.Annotations[state.AnnotationInputsHash] != carried {
			hash = "" // another adoption was faster, and its hash is newer
		}
		patch, err := p.patch(&secret.ObjectMeta, hash)
		if err != nil || patch == nil {
			return err
		}
		written, err := a.Secrets.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		if apierrors.IsConflict(err) {
			moved = true
			if secret, err = a.Secrets.Get(ctx, name, metav1.GetOptions{}); err == nil {
				err = errMoved
			}
		}
		if changed = err == nil; changed {
			*gathered = *written
		}
		return err
	})
	if absent.Is(err) && name != p.base {
		return false, true, nil // the state shrank
	}
	if err != nil {
		return false, moved, fmt.Errorf("patch secret %s: %w", name, err)
	}
	return changed, moved, nil
}

func (a API) adoptLease(ctx context.Context, p plan, done *Adopted) error {
	name := naming.LockLease(p.suffix)
	lease := p.want.Lock
	err := retry(ctx, func() (err error) {
		if lease == nil {
			if lease, err = a.Leases.Get(ctx, name, metav1.GetOptions{}); err != nil {
				return err
			}
		}
		if id := lease.Spec.HolderIdentity; id != nil && *id != "" && !p.want.LockIsStale {
			done.Left = name
			return nil
		}
		patch, err := p.patch(&lease.ObjectMeta, "")
		if err != nil || patch == nil {
			return err
		}
		_, err = a.Leases.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		switch {
		case apierrors.IsConflict(err):
			lease = nil
			return errMoved
		case err == nil:
			done.Changed = append(done.Changed, name)
		}
		return err
	})
	if err != nil && !absent.Is(err) {
		return fmt.Errorf("patch lease %s: %w", name, err)
	}
	return nil
}
