package launch

import (
	"context"
	"sync"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/jobspec"
	"github.com/captf/captf-runner/internal/stored/jobmark"
)

// lookupLifetime is how long a launcher caches its own user name, and whether the namespace has a LimitRange.
const lookupLifetime = time.Minute

// addCaller annotates a new Job with the name of the user who creates it, if a SelfSubjectReview returns that name.
func (p *pass) addCaller(ctx context.Context, job *batchv1.Job) {
	if p.Clients.reviews == nil {
		return
	}
	who := p.memory().caller.get(p.now(), func() (name string) {
		p.optionally(ctx, "the history will not say who has started the jobs", func(ctx context.Context) error {
			review, err := p.Clients.reviews.Create(ctx, &authenticationv1.SelfSubjectReview{}, metav1.CreateOptions{})
			if err == nil {
				name = review.Status.UserInfo.Username
			}
			return err
		})
		return name
	})
	if who != "" {
		job.Annotations[jobmark.Who] = who
	}
}

// addRequests gives a new Job the default resource requests, but only if the namespace is known to have no LimitRange.
// A LimitRange may have defaults of its own, which ours would displace, or bounds that our requests would violate, so
// that the pod is refused.
func (p *pass) addRequests(ctx context.Context, job *batchv1.Job) {
	if p.Clients.limitRanges == nil {
		return
	}
	unbounded := p.memory().unbounded.get(p.now(), func() bool {
		ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
		defer cancel()
		list, err := p.Clients.limitRanges.List(ctx, metav1.ListOptions{Limit: 1})
		return err == nil && len(list.Items) == 0
	})
	if unbounded {
		jobspec.AddRequests(job)
	}
}

// cached is an answer of the API server that all passes of a launcher share for a while.
type cached[T any] struct {
	mu    sync.Mutex
	value T
	until time.Time
}

func (c *cached[T]) get(now time.Time, ask func() T) T {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !now.Before(c.until) {
		c.value = ask()
		c.until = now.Add(lookupLifetime)
	}
	return c.value
}
