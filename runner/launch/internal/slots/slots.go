// Package slots limits how many Jobs run at once in a namespace. The object that has waited longest
// gets the next free slot.
package slots

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/naming"
)

const (
	// unansweredFor is how long a Job keeps its slot if the request that creates it had no clear answer.
	unansweredFor = 10 * time.Second
	// callEvery is how often [Pool.CallWaiting] looks at the queue without being nudged. A slot also comes free when a
	// reservation expires, or when a waiting object does not take it in time.
	callEvery = 5 * time.Second
)

// Namespace is what a [Pool] has to know about its namespace. The pool calls these functions again for each decision.
type Namespace struct {
	// Limit returns the number of slots.
	Limit func() int
	// Running returns the names of the Jobs that have not finished.
	Running func(context.Context) ([]string, error)
	Now     func() time.Time
}

// Pool hands out the slots of one namespace. A slot is taken by a running Job, or reserved for one
// that is being created. It is safe for concurrent use.
type Pool struct {
	namespace Namespace
	queue     queue
	// admitting is held from counting the free slots until one is taken.
	admitting sync.Mutex
	nudged    chan struct{}
}

// NewPool returns a pool in which nobody waits.
func NewPool(n Namespace) *Pool {
	return &Pool{namespace: n, nudged: make(chan struct{}, 1)}
}

// Reserve reserves a slot for the object's Job, or puts the object into the queue and returns false.
// After true, call [Pool.Release] or [Pool.ReleaseLater]. ref is what [Pool.CallWaiting] passes on.
func (p *Pool) Reserve(ctx context.Context, id naming.Object, ref corev1.ObjectReference, job string) (bool, error) {
	p.admitting.Lock()
	defer p.admitting.Unlock()
	free, err := p.free(ctx, job)
	if err != nil {
		return false, err
	}
	defer p.Nudge() // a slot may have come free since the count
	return p.queue.Ask(id, ref, job, free, p.namespace.Now()), nil
}

// Release ends the reservation of a Job that now exists, or never will.
func (p *Pool) Release(job string) {
	p.queue.Release(job)
	p.Nudge()
}

// ReleaseLater keeps the reservation of a Job for a while, because the Job may yet appear.
func (p *Pool) ReleaseLater(job string) {
	p.queue.Expire(job, p.namespace.Now().Add(unansweredFor))
}

// Leave gives up the object's place in the queue, if it has one.
func (p *Pool) Leave(id naming.Object) {
	if p.queue.Leave(id) {
		p.Nudge()
	}
}

// Nudge tells [Pool.CallWaiting] that a slot may have come free.
func (p *Pool) Nudge() {
	select {
	case p.nudged <- struct{}{}:
	default:
	}
}

// CallWaiting calls wake with each waiting object as soon as a slot is free for it, until ctx ends.
func (p *Pool) CallWaiting(ctx context.Context, wake func(corev1.ObjectReference), log *slog.Logger) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.nudged:
		case <-time.After(callEvery):
		}
		if p.queue.Len() == 0 {
			continue
		}
		free, err := p.free(ctx, "")
		if err != nil {
			log.Warn("the objects that wait for a slot could not be called", "error", err)
			continue
		}
		for _, object := range p.queue.Call(free, p.namespace.Now()) {
			wake(object)
		}
	}
}

// free counts the slots that are neither used by a running Job nor reserved. A reservation for the Job named own does
// not count. It reads the reservations before the Jobs, so that a Job which is created in between is counted at least
// once.
func (p *Pool) free(ctx context.Context, own string) (int, error) {
	reserved := p.queue.Starting(p.namespace.Now())
	running, err := p.namespace.Running(ctx)
	if err != nil {
		return 0, fmt.Errorf("count the running jobs: %w", err)
	}
	reserved = slices.DeleteFunc(reserved, func(job string) bool { return job == own || slices.Contains(running, job) })
	return p.namespace.Limit() - len(running) - len(reserved), nil
}
