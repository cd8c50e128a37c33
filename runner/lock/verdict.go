package lock

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
)

// Verdict says what to do about a lock.
type Verdict string

// The verdicts on a lock.
const (
	Free  Verdict = "Free"  // nobody holds the lock
	Alive Verdict = "Alive" // a pod of one of the object's own Jobs holds it and may still be working
	// a pod of the object's Jobs holds it, but has ended or is gone: the next Job releases it
	Stale   Verdict = "Stale"
	Foreign Verdict = "Foreign" // anyone else holds it: never unlock it
)

// PodPhase is the phase of a pod, or [PodNotFound].
type PodPhase string

// The phases of a pod. All except PodNotFound are those of Kubernetes.
const (
	PodNotFound  PodPhase = "NotFound"
	PodPending   PodPhase = "Pending"
	PodRunning   PodPhase = "Running"
	PodSucceeded PodPhase = "Succeeded"
	PodFailed    PodPhase = "Failed"
	PodUnknown   PodPhase = "Unknown"
)

// ended reports whether the pod has certainly stopped working. A pod that is terminating has not,
// and neither has one whose node is unreachable (Unknown).
func (p PodPhase) ended() bool {
	return p == PodNotFound || p == PodSucceeded || p == PodFailed
}

// Owns reports whether the pod with this name belongs to one of the object's own Jobs, see
// naming.OwnsPod.
type Owns func(pod string) bool

// Pods returns the phase of a pod, read live and never from a cache. It returns the API server's
// error as it is; NotFound means [PodNotFound].
type Pods func(ctx context.Context, name string) (PodPhase, error)

// Judge returns the verdict on l. The phase is that of the pod that the lock info names as its
// host, read live and after the lock. It only matters if owns returns true for that pod.
func Judge(l Lock, owns Owns, pod PodPhase) Verdict {
	switch {
	case !l.Held():
		return Free
	case !ours(l, owns):
		return Foreign
	case pod.ended():
		return Stale
	}
	return Alive
}

func ours(l Lock, owns Owns) bool {
	return l.Info.Host() != "" && owns(l.Info.Host())
}

// Finding is a verdict and what it is based on.
type Finding struct {
	Verdict Verdict
	Lock    Lock
	Pod     PodPhase // empty if no pod had to be read
}

// Check reads the lock Lease and, if the holder is a pod of one of the object's own Jobs, that pod,
// and returns the verdict. If there is no Lease, the verdict is [Free]. Any other error of the API
// server is returned, and never taken to mean that the pod is gone.
func Check(ctx context.Context, leases Getter, name string, owns Owns, pods Pods) (Finding, error) {
	l, err := get(ctx, leases, name)
	if err != nil {
		return Finding{}, fmt.Errorf("check lock: %w", err)
	}
	f := Finding{Lock: l}
	if ours(l, owns) {
		if f.Pod, err = phase(ctx, pods, l.Info.Host()); err != nil {
			return Finding{}, fmt.Errorf("check lock %s: read the holder's pod %s: %w", name, l.Info.Host(), err)
		}
	}
	f.Verdict = Judge(l, owns, f.Pod)
	return f, nil
}

func phase(ctx context.Context, pods Pods, name string) (PodPhase, error) {
	p, err := pods(ctx, name)
	if absent.Is(err) {
		return PodNotFound, nil
	}
	return p, err
}

// get reads the lock. If there is no Lease, the lock is free.
func get(ctx context.Context, leases Getter, name string) (Lock, error) {
	lease, err := leases.Get(ctx, name, metav1.GetOptions{})
	if absent.Is(err) {
		return Lock{Name: name}, nil
	}
	if err != nil {
		return Lock{}, apiError(name, "get", err)
	}
	return FromLease(lease), nil
}
