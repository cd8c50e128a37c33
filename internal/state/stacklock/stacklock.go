// Package stacklock decides whether the holder of a stack's state lock is still alive, for the launcher and for captf.
// It recognises two kinds of holder: the pod of a launcher's Job, by its name, and a pod with --unlock-stale, which
// records its name in a Lease (see package podlease).
package stacklock

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
)

// Pods reads the pods of one namespace, without a cache.
type Pods interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Pod, error)
}

// Checker has the clients for one namespace.
type Checker struct {
	Leases lock.Getter
	Pods   Pods
	// Launched returns the phase of the pod of a launcher's Job. In these pods it is known which container is the
	// runner, so that container's status can count too.
	Launched lock.Pods
}

// Check returns the verdict on the lock of the stack's state, which has this suffix.
func (c Checker) Check(ctx context.Context, stack naming.Object, suffix string) (lock.Finding, error) {
	isLaunched := func(pod string) bool { return naming.OwnsPod(stack, pod) }
	found, err := lock.Check(ctx, c.Leases, naming.LockLease(suffix), isLaunched, c.Launched)
	if err != nil || found.Verdict != lock.Foreign {
		return found, err
	}
	record, err := podlease.Read(ctx, c.Leases, suffix)
	if err != nil {
		return lock.Finding{}, fmt.Errorf("check lock: %w", err)
	}
	if !record.Has(found.Lock.Info.Host()) {
		return found, nil
	}
	return lock.Check(ctx, c.Leases, naming.LockLease(suffix), record.Has, c.phase)
}

// CheckBare returns the verdict on the lock of a state that belongs to no stack. The holder counts as alive if any pod
// with its name has not ended. The lock counts as stale only if the Lease of package podlease names that pod, because
// the holder may be another machine whose name equals that of a pod that has ended.
func (c Checker) CheckBare(ctx context.Context, suffix string) (lock.Finding, error) {
	mayBePod := func(host string) bool { return len(validation.IsDNS1123Subdomain(host)) == 0 }
	found, err := lock.Check(ctx, c.Leases, naming.LockLease(suffix), mayBePod, c.phase)
	if err != nil || found.Verdict != lock.Stale {
		return found, err
	}
	record, err := podlease.Read(ctx, c.Leases, suffix)
	if err != nil {
		return lock.Finding{}, fmt.Errorf("check lock: %w", err)
	}
	if !record.Has(found.Lock.Info.Host()) {
		found.Verdict = lock.Foreign
	}
	return found, nil
}

// phase returns the phase of a pod that no launcher has created. It ignores the status of the containers, because it is
// not known which of them is the runner.
func (c Checker) phase(ctx context.Context, name string) (lock.PodPhase, error) {
	pod, err := c.Pods.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	return lock.PodPhase(pod.Status.Phase), nil
}
