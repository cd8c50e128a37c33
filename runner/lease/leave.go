package lease

import (
	"context"
	"fmt"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// leaveTries is how often Leave tries to release a lease that keeps changing.
const leaveTries = 5

// Leave gives back the leases that [Gate.Enter] took for a Job. Call it when the Job has finished
// and none of its pods is running. It ignores leases that do not exist or that another Job holds,
// so it can be called again.
//
// Do not call it for a Job that was admitted but not created: another controller may have been
// admitted with the same lease and be about to create the Job. Use [Gate.GiveBack] then.
func (g Gate) Leave(ctx context.Context, c Claim) error {
	names := []string{c.runLease()}
	if c.writesCluster() {
		names = []string{c.clusterLease(), c.runLease()}
	}
	for _, name := range names {
		if err := g.release(ctx, name, c.Job); err != nil {
			return fmt.Errorf("leave %s: %w", c.Object, err)
		}
	}
	return nil
}

// GiveBack gives back the leases of an admission after the API server refused to create the Job. Do not call it if the
// Job may exist.
//
// It returns false, and leaves the leases alone, if the Job already held one of them before this admission, or if
// someone has changed one since. Another controller may then be about to create the same Job. Leases that are left
// alone expire after [Grace].
func (g Gate) GiveBack(ctx context.Context, a Admission) (given bool, err error) {
	for _, t := range a.taken {
		if !t.fresh {
			return false, nil
		}
	}
	for _, t := range a.taken {
		err := g.remove(ctx, t.lease)
		if moved(err) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("give back: %w", err)
		}
	}
	return len(a.taken) > 0, nil
}

// release tries again without a pause, because nobody writes this lease all the time.
func (g Gate) release(ctx context.Context, name, job string) error {
	for try := 1; ; try++ {
		l, err := g.Leases.Get(ctx, name, metav1.GetOptions{})
		switch {
		case absent.Is(err):
			return nil
		case err != nil:
			return fmt.Errorf("get lease %s: %w", name, err)
		case FromLease(l).Job != job:
			return nil
		}
		if err := g.remove(ctx, l); !moved(err) || try == leaveTries {
			return err
		}
	}
}

// remove deletes exactly this version of the Lease.
func (g Gate) remove(ctx context.Context, l *coordinationv1.Lease) error {
	err := g.Leases.Delete(ctx, l.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &l.UID, ResourceVersion: &l.ResourceVersion},
	})
	if err != nil {
		return fmt.Errorf("delete lease %s: %w", l.Name, err)
	}
	return nil
}

// moved reports whether err means that the lease has changed since it was read.
func moved(err error) bool { return apierrors.IsConflict(err) || absent.Is(err) }
