package lock

import (
	"context"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v4"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// SwapPauses returns the pauses between the attempts at a compare-and-swap on the API server. There
// are four, which grow exponentially from about 50 ms.
func SwapPauses() backoff.BackOff {
	return backoff.WithMaxRetries(backoff.NewExponentialBackOff(backoff.WithInitialInterval(50*time.Millisecond)), 4)
}

// Outcome is the outcome of an unlock. The values are those of the result document.
type Outcome string

// The outcomes of an unlock.
const (
	Released        Outcome = "released"
	AlreadyUnlocked Outcome = "already-unlocked"
	HeldByOther     Outcome = "held-by-other" // the lock has another ID by now and was left alone
	Unsupported     Outcome = "unsupported"   // the backend cannot unlock, or not by this ID
)

// Unlock describes what an unlock did.
type Unlock struct {
	Outcome Outcome
	Holder  Info
}

// Release clears the lock if its ID is still id. It updates exactly the version of the Lease that
// it read, and leaves the Lease as the runtimes do: in place, without holder identity and lock
// info. If there is no Lease, the outcome is [AlreadyUnlocked].
//
// After a conflict or a temporary error Release reads the Lease again, up to four times (see
// [SwapPauses]). Any other error, such as Forbidden, is returned at once.
//
// Release also clears a holder identity that is empty (see [Lock]), whatever the ID.
func Release(ctx context.Context, leases Leases, name, id string) (Unlock, error) {
	var done Unlock
	err := retry(ctx, SwapPauses(), func() (err error) {
		done, err = releaseOnce(ctx, leases, name, id)
		return err
	})
	if err != nil {
		return Unlock{}, fmt.Errorf("release lock %s: %w", name, err)
	}
	return done, nil
}

func releaseOnce(ctx context.Context, leases Leases, name, id string) (Unlock, error) {
	lease, err := leases.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		return Unlock{Outcome: AlreadyUnlocked}, nil
	}
	if err != nil {
		return Unlock{}, apiError(name, "get", err)
	}
	l := FromLease(lease)
	switch {
	case !l.Held() && !l.EmptyHolder:
		return Unlock{Outcome: AlreadyUnlocked}, nil
	case l.Held() && l.Holder != id:
		return Unlock{Outcome: HeldByOther, Holder: l.Info}, nil
	}
	_, err = leases.Update(ctx, cleared(lease), metav1.UpdateOptions{})
	switch {
	case absent.Is(err) || err == nil && !l.Held():
		return Unlock{Outcome: AlreadyUnlocked}, nil
	case err != nil:
		return Unlock{}, apiError(name, "update", err)
	}
	return Unlock{Outcome: Released}, nil
}

// cleared returns a copy without holder and lock info. It keeps the resource version, so that the
// update fails if someone else wrote in between.
func cleared(lease *coordinationv1.Lease) *coordinationv1.Lease {
	free := lease.DeepCopy()
	free.Spec.HolderIdentity = nil
	delete(free.Annotations, InfoAnnotation)
	return free
}
