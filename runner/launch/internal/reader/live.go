package reader

import (
	"context"
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/internal/stored/label"
	"github.com/captf/captf-runner/runner/naming"
)

// Live is the [Reader] that asks the API server for every list.
type Live struct {
	clients Clients
	object  naming.Object
}

// NewLive returns the live reader of an object.
func NewLive(c Clients, o naming.Object) Live { return Live{c, o} }

func (l Live) Clients() Clients { return l.clients }

func (l Live) Jobs(ctx context.Context) ([]*batchv1.Job, error) { return l.jobs(ctx, label.Op) }

// JobsOfAnyone is like Jobs, but also returns the object's Jobs that CAPTF's own controller has created.
func (l Live) JobsOfAnyone(ctx context.Context) ([]*batchv1.Job, error) { return l.jobs(ctx) }

func (l Live) jobs(ctx context.Context, required ...string) ([]*batchv1.Job, error) {
	selector, err := label.Selector(l.object, required...)
	if err != nil {
		return nil, err
	}
	var jobs []*batchv1.Job
	err = page.Each(ctx, l.clients.Jobs.List, selector, page.Small, func(job *batchv1.Job) { jobs = append(jobs, job) })
	if err != nil {
		return nil, fmt.Errorf("list the jobs of %s: %w", l.object, err)
	}
	return jobs, nil
}

func (l Live) Pods(ctx context.Context) ([]*corev1.Pod, error) {
	selector, err := label.Selector(l.object)
	if err != nil {
		return nil, err
	}
	list, err := l.clients.Pods.List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, fmt.Errorf("list the pods of %s: %w", l.object, err)
	}
	return pointers(list.Items), nil
}

func (Live) MayHaveState(context.Context) bool           { return true }
func (Live) RequireLive() error                          { return nil }
func (Live) RequireSecret(context.Context, string) error { return nil }
func (Live) Confirm(context.Context) error               { return nil }
func (Live) NoticesChanges() bool                        { return false }

func pointers[T any](items []T) []*T {
	all := make([]*T, len(items))
	for i := range items {
		all[i] = &items[i]
	}
	return all
}
