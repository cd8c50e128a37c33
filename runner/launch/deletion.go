package launch

import (
	"context"
	"fmt"
	"slices"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/absent"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// Deletion says what becomes of the resources when their object is deleted.
type Deletion string

// The values of [Schedule.OnDelete]. Empty means DeletionDestroy, and any other DeletionReview.
const (
	DeletionDestroy Deletion = "Destroy" // destroy them at once
	DeletionReview  Deletion = "Review"  // destroy them by a plan that a person has approved
	DeletionKeep    Deletion = "Keep"    // keep them and the state, for the next object of this name
)

// destroysAtOnce reports whether the state may go with its object. Any other state has no owner, since a
// foreground deletion would collect it.
func (d Deletion) destroysAtOnce() bool { return d == "" || d == DeletionDestroy }

// For returns s with what the metadata of the object says about its deletion.
func (s Schedule) For(object metav1.Object) Schedule {
	s.Deleting = object.GetDeletionTimestamp() != nil
	if s.Deleting && slices.Contains(object.GetFinalizers(), metav1.FinalizerOrphanDependents) {
		s.OnDelete = DeletionKeep
	}
	// During a foreground deletion the garbage collector would delete each new Job.
	s.collecting = s.Deleting && slices.Contains(object.GetFinalizers(), metav1.FinalizerDeleteDependents)
	s.Paused = s.Paused || s.collecting
	return s
}

// noPlan is a hash that no plan has. A destroy that expects it succeeds only if it finds nothing to do.
const noPlan = "p2:0000000000000000000000000000000000000000000000000000000000000000"

// deletion returns the next step for an object that is being deleted.
func (s Schedule) deletion(o Observed) Next {
	o.Desired = Desired{Op: naming.Destroy, InputsHash: o.Desired.InputsHash, UseApplied: true}
	switch {
	case s.OnDelete == DeletionKeep, s.OnDelete.destroysAtOnce() && o.seemsOrphaned():
		return Next{Desired: Desired{Release: true}}
	case s.OnDelete.destroysAtOnce():
		return Next{Desired: o.Desired}
	case !o.State.inhabited() || o.destroyed() || o.unproven(): // a plan would show nothing, or cannot be made
		o.Desired.Approval.ExpectPlan = noPlan
		return Next{Desired: o.Desired}
	}
	return s.afterReview(o, Desired{Op: naming.Plan, InputsHash: o.Desired.InputsHash, UseApplied: true, Scope: &naming.Scope{Destroy: true}})
}

// releasing is the decision for an object that is to go without a destroy.
func releasing(o Observed) *Decision {
	if d := stateUnsaved(o); d != nil {
		return d // the Job that knows of it would go with the object
	}
	switch reason, _ := untrusted(o); {
	case o.State.Owned: // a repair has come first, unless the labels prevent one
		return refuse(string(reason), "the state would be deleted with the object, which still owns it: %v", o.State.Err)
	case reason == state.Lost && !o.destroyed():
		return refuse(string(reason), "the state cannot be kept, since it is lost: bring it back with captf launch restore, or remove the object's finalizer to give it up")
	}
	return &Decision{Action: Release, Reason: ReasonKept, Message: "the resources and their state are kept"}
}

// release lets the object go, unless a Job that the pass has not seen may still write its state.
func (p *pass) release(ctx context.Context) error {
	if postponed, _, err := p.yieldToHolders(ctx); postponed || err != nil {
		return err
	}
	if !p.seen.State.Booked { // or a late pass would take it for that of a collected Job
		if err := p.annotateState(ctx, map[string]string{state.AnnotationInputsHash: PartialInputs}); err != nil {
			return err
		}
	}
	p.report.Gone = true
	return nil
}

// An orphaning deletion leaves no trace on its object once the garbage collector is done, which may be
// before the controller looks. So each object owns a Lease, which does nothing but show that.

// annotationOrphaned marks a witness that was orphaned, and is owned again so that it goes with its object.
const annotationOrphaned = "captf.io/orphaned"

func witnessOf(owner corev1.ObjectReference) *coordinationv1.Lease {
	return &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: "captf-witness-" + string(owner.UID), OwnerReferences: plainOwner(owner)}}
}

// plainOwner returns the owners of something that goes with the object, and never holds up its deletion.
func plainOwner(owner corev1.ObjectReference) []metav1.OwnerReference {
	return []metav1.OwnerReference{{APIVersion: owner.APIVersion, Kind: owner.Kind, Name: owner.Name, UID: owner.UID}}
}

// watchForOrphaning creates the object's witness, once in the life of the launcher.
func (l *Launcher) watchForOrphaning(ctx context.Context, owner corev1.ObjectReference) error {
	if _, known := l.memory().witnessed.Load(owner.UID); known {
		return nil
	}
	witness := witnessOf(owner)
	if _, err := l.Clients.Leases.Create(ctx, witness, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create lease %s: %w", witness.Name, err)
	}
	l.memory().witnessed.Store(owner.UID, true)
	return nil
}

// askWitness reports whether the deletion of an object has orphaned what it owned, or that its witness
// is missing.
func (l *Launcher) askWitness(ctx context.Context, owner corev1.ObjectReference) (orphaned, missing bool, err error) {
	l.memory().witnessed.Delete(owner.UID)
	owned := witnessOf(owner)
	witness, err := l.Clients.Leases.Get(ctx, owned.Name, metav1.GetOptions{})
	if err == nil && len(witness.OwnerReferences) == 0 {
		witness.OwnerReferences = owned.OwnerReferences
		metav1.SetMetaDataAnnotation(&witness.ObjectMeta, annotationOrphaned, "true")
		_, err = l.Clients.Leases.Update(ctx, witness, metav1.UpdateOptions{})
	}
	switch {
	case absent.Is(err):
		return false, true, nil
	case err != nil:
		return false, false, fmt.Errorf("lease %s: %w", owned.Name, err)
	}
	return witness.Annotations[annotationOrphaned] != "", false, nil
}

// seemsOrphaned stands in for a witness that is missing. A foreground deletion collects that, but so does
// the end of an object that has kept its state, and a stale cache may still show such an object.
//
// A state that a foreground deletion has spared was never booked, because its first apply was collected.
// And only a deletion that did not orphan leaves the object with a Job, such as the restore of its state.
func (o Observed) seemsOrphaned() bool {
	ownsJob := slices.ContainsFunc(o.Runs, func(r Run) bool { return r.Owner.UID == o.unwitnessed })
	return o.unwitnessed != "" && o.State.Booked && !o.State.Owned && !ownsJob
}
