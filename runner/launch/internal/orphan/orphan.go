// Package orphan finds out whether an object was deleted with --cascade=orphan, which keeps what the object owned.
//
// An orphaning deletion leaves no trace on the object once the garbage collector is done, which may be before the
// controller looks. So each object owns a Lease, its marker, which has no other purpose. If the marker has lost its
// owner reference, the deletion was an orphaning one.
package orphan

import (
	"context"
	"fmt"
	"sync"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/runner/lease"
)

// annotationOrphaned records on a marker that it was orphaned. [Registry.Ask] gives an orphaned marker its owner
// reference back, so that it is deleted with its object, and only this annotation keeps the finding.
const annotationOrphaned = "captf.io/orphaned"

// Finding is what a marker shows.
type Finding int

// The findings.
const (
	Owned    Finding = iota // the marker has not been orphaned
	Orphaned                // the deletion has orphaned what the object owned
	Missing                 // there is no marker
)

// Name returns the name of the marker of the object with this UID.
func Name(owner types.UID) string { return "captf-witness-" + string(owner) }

// Registry creates and reads markers. Its zero value is ready, and it is safe for concurrent use.
type Registry struct {
	// known has the UIDs of the objects whose marker is known to exist.
	known sync.Map
}

// Ensure creates the owner's marker. After its first success it makes no request.
func (r *Registry) Ensure(ctx context.Context, leases lease.Leases, owner metav1.OwnerReference) error {
	_, known := r.known.Load(owner.UID)
	if known {
		return nil
	}
	marker := &coordinationv1.Lease{Name: Name(owner.UID), OwnerReferences: []metav1.OwnerReference{owner}}
	_, err := leases.Create(ctx, marker, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create lease %s: %w", marker.Name, err)
	}
	r.known.Store(owner.UID, true)
	return nil
}

// Ask reads the marker of an owner that is being deleted. If the marker has lost its owner reference, Ask records that
// in an annotation and gives the reference back, so that the marker is deleted with its object.
func (r *Registry) Ask(ctx context.Context, leases lease.Leases, owner metav1.OwnerReference) (Finding, error) {
	r.known.Delete(owner.UID)
	marker, err := leases.Get(ctx, Name(owner.UID), metav1.GetOptions{})
	if err == nil && len(marker.OwnerReferences) == 0 {
		marker.OwnerReferences = []metav1.OwnerReference{owner}
		metav1.SetMetaDataAnnotation(&marker.ObjectMeta, annotationOrphaned, "true")
		_, err = leases.Update(ctx, marker, metav1.UpdateOptions{})
	}
	switch {
	case absent.Is(err):
		return Missing, nil
	case err != nil:
		return Owned, fmt.Errorf("lease %s: %w", Name(owner.UID), err)
	case marker.Annotations[annotationOrphaned] != "":
		return Orphaned, nil
	}
	return Owned, nil
}
