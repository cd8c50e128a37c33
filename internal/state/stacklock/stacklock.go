// Package stacklock judges the lock of a stack for the launcher and for captf. It knows two kinds of holder: the
// pods of launched Jobs, by their names, and the pods that have put themselves on record with --unlock-stale.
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

// Pods reads the pods of one namespace, live.
type Pods interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*corev1.Pod, error)
}

// Checker has the clients for one namespace.
type Checker struct {
	Leases lock.Getter
	Pods   Pods
	// Launched returns the phase of a launched Job's pod, in which the runner's container is known.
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

// CheckBare returns the verdict on the lock of a state that belongs to no stack. Any pod of the holder's name keeps it
// alive, but only one on record makes it stale, because another machine may have the name of a pod that has ended.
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

// phase ignores the status of the containers. In a pod that somebody else has written, any of them may be the runner.
func (c Checker) phase(ctx context.Context, name string) (lock.PodPhase, error) {
	pod, err := c.Pods.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	return lock.PodPhase(pod.Status.Phase), nil
}
