package lease

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// taken is the outcome of an attempt to take a lease.
type taken struct {
	lease  *coordinationv1.Lease // the Lease as it was written; nil if it was not taken
	fresh  bool                  // the Job did not already hold the lease
	at     time.Time             // just before the write
	holder string                // the live Job that holds the lease, if it was not taken; empty if another writer was faster
}

// take creates the lease, takes over a lease that no longer counts, or refreshes a lease that the claim's Job already
// holds. It does not retry: a conflict means that another writer won, and the caller's next call of [Gate.Enter] tries
// again.
func (g Gate) take(ctx context.Context, c Claim, kind, name string) (taken, error) {
	now := g.now()
	want, err := c.lease(kind, name, now)
	if err != nil {
		return taken{}, err
	}
	made, err := g.Leases.Create(ctx, want, metav1.CreateOptions{})
	switch {
	case err == nil:
		return taken{lease: made, fresh: true, at: now}, nil
	case !apierrors.IsAlreadyExists(err):
		return taken{}, fmt.Errorf("create lease %s: %w", name, err)
	}
	found, err := g.Leases.Get(ctx, name, metav1.GetOptions{})
	switch {
	case absent.Is(err):
		return taken{}, nil // it was given back just now
	case err != nil:
		return taken{}, fmt.Errorf("get lease %s: %w", name, err)
	}
	return g.takeOver(ctx, found, want)
}

func (g Gate) takeOver(ctx context.Context, found, want *coordinationv1.Lease) (taken, error) {
	r := FromLease(found)
	own := r.Job == *want.Spec.HolderIdentity
	if !own {
		status, err := g.status(ctx, r)
		if err != nil {
			return taken{}, err
		}
		if status == Live {
			return taken{holder: r.Job}, nil
		}
	}
	now := g.now()
	next := found.DeepCopy()
	next.Spec = want.Spec
	next.Labels = labels.Merge(found.Labels, want.Labels)
	next.Annotations = labels.Merge(found.Annotations, want.Annotations)
	next.Annotations[AnnotationAcquiredAt] = now.UTC().Format(time.RFC3339Nano)
	written, err := g.Leases.Update(ctx, next, metav1.UpdateOptions{})
	switch {
	case moved(err):
		return taken{}, nil
	case err != nil:
		return taken{}, fmt.Errorf("update lease %s: %w", found.Name, err)
	}
	return taken{lease: written, fresh: !own, at: now}, nil
}

// status judges a lease by the current state of its holder.
func (g Gate) status(ctx context.Context, r Record) (Status, error) {
	var job Job
	if r.Job != "" {
		var err error
		if job, err = g.Jobs(ctx, r.Job); err != nil {
			return "", fmt.Errorf("lease %s: read its Job %s: %w", r.Name, r.Job, err)
		}
	}
	return Judge(r, job, g.now()), nil
}
