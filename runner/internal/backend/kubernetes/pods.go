package kubernetes

import (
	"context"
	"fmt"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/stored/podlease"
	"github.com/captf/captf-runner/runner/internal/preparing/pod"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/lock"
)

var _ locking.Namespace = (*Backend)(nil)

// Pod reads a pod of the state's namespace. The error wraps that of the API server.
func (b *Backend) Pod(ctx context.Context, name string) (*pod.Pod, error) {
	data, err := b.client.GetRaw(ctx, "/api/v1", "pods", b.Namespace(), name)
	if err != nil {
		return nil, fmt.Errorf("get pod %s: %w", name, err)
	}
	return pod.Decode(data)
}

func (b *Backend) Phase(ctx context.Context, name string) (lock.PodPhase, error) {
	found, err := b.Pod(ctx, name)
	if absent.Is(err) {
		return lock.PodNotFound, nil
	}
	if err != nil {
		return "", classified(err)
	}
	return found.Status.Phase, nil
}

func (b *Backend) CheckLock(ctx context.Context, owns lock.Owns, pods lock.Pods) (lock.Finding, error) {
	found, err := lock.Check(ctx, b.leases, b.lease, owns, pods)
	return found, classified(err)
}

func (b *Backend) ReadPodLease(ctx context.Context) (podlease.Stored, error) {
	stored, err := podlease.Read(ctx, b.leases, b.suffix)
	return stored, classified(err)
}

func (b *Backend) ReplacePodLease(ctx context.Context, old podlease.Stored, next podlease.Record) error {
	return classified(old.Replace(ctx, b.leases, next))
}
