package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// ErrHeld means that somebody else holds the lock.
var ErrHeld = errors.New("the lock is held")

// Creator reads, updates and creates the Leases of one namespace.
type Creator interface {
	Leases
	Create(ctx context.Context, lease *coordinationv1.Lease, opts metav1.CreateOptions) (*coordinationv1.Lease, error)
}

// Claim is a request for a lock.
type Claim struct {
	Name   string            // name of the lock Lease
	Labels map[string]string // labels for the Lease, if it has to be created
	Info   Info
	// Stale is the ID of a lock whose holder is dead, if any. That lock is taken over in one update,
	// so that it is never free in between.
	Stale string
}

// Acquire takes the lock as a runtime does, so that runtimes wait for it and [Judge] understands
// it. It does not wait: if the lock is held, the error matches [ErrHeld]. Like [Release], it tries
// again after a conflict or a temporary error.
func Acquire(ctx context.Context, leases Creator, c Claim) error {
	if err := retry(ctx, SwapPauses(), func() error { return acquireOnce(ctx, leases, c) }); err != nil {
		return fmt.Errorf("take lock %s: %w", c.Name, err)
	}
	return nil
}

func acquireOnce(ctx context.Context, leases Creator, c Claim) error {
	lease, err := leases.Get(ctx, c.Name, metav1.GetOptions{})
	if absent.Is(err) {
		lease = &coordinationv1.Lease{Name: c.Name, Labels: c.Labels}
		_, err := leases.Create(ctx, taken(lease, c.Info), metav1.CreateOptions{})
		return apiError(c.Name, "create", err)
	}
	if err != nil {
		return apiError(c.Name, "get", err)
	}
	// The claim's own ID is there if the answer to an earlier attempt was lost.
	if l := FromLease(lease); l.Held() && l.Holder != c.Stale && l.Holder != c.Info.ID {
		return fmt.Errorf("%w: %s", ErrHeld, l.Info)
	}
	_, err = leases.Update(ctx, taken(lease, c.Info), metav1.UpdateOptions{})
	return apiError(c.Name, "update", err)
}

// taken returns a copy of the Lease that has i as its holder and its lock info.
func taken(lease *coordinationv1.Lease, i Info) *coordinationv1.Lease {
	text, _ := json.Marshal(infoDocument{ // strings always encode
		ID: i.ID, Operation: i.Operation, Info: i.Info, Who: i.Who, Version: i.Version, Path: i.Path,
		Created: i.Created.UTC().Format(time.RFC3339Nano),
	})
	held := lease.DeepCopy()
	held.Spec.HolderIdentity = &i.ID
	metav1.SetMetaDataAnnotation(&held.ObjectMeta, InfoAnnotation, string(text))
	return held
}
