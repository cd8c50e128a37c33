package slots

import (
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/runner/naming"
)

// An object may be deleted while it waits, and nobody tells the queue. These limits keep it from blocking a slot.
const (
	// turn is how long a free slot is kept for a waiting object. After that the object is passed over, but it has its
	// old place when it asks again.
	turn = 30 * time.Second
	// forgotten is how long an object that does not ask again stays in the queue, from when a slot was first kept for
	// it.
	forgotten = 15 * time.Minute
)

// queue decides which object gets the next free slot. It does no I/O, and has no clock.
//
// It has the objects that wait for a slot, in the order in which they first asked, and the Jobs that have a slot but
// may not exist yet. It is safe for concurrent use, and its zero value is empty.
type queue struct {
	mu      sync.Mutex
	waiting []*waiter
	// starting maps the name of a Job to the end of its reservation, which is zero until that is known.
	starting map[string]time.Time
}

type waiter struct {
	id    naming.Object
	ref   corev1.ObjectReference
	since time.Time // since when a free slot is kept for the object; zero until then
	told  bool
}

// Ask reserves one of the free slots for the object's Job, and returns true. If all free slots are kept for objects
// that have waited longer, it puts the object into the queue and returns false. After true, call [queue.Release] or
// [queue.Expire].
func (q *queue) Ask(id naming.Object, ref corev1.ObjectReference, job string, free int, now time.Time) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	w := &waiter{id: id, ref: ref}
	i := slices.IndexFunc(q.waiting, func(w *waiter) bool { return w.id == id })
	if i >= 0 {
		q.waiting[i] = w
	} else {
		q.waiting = append(q.waiting, w)
	}
	if !slices.Contains(q.turns(free, now), w) {
		return false
	}
	q.remove(id)
	if q.starting == nil {
		q.starting = map[string]time.Time{}
	}
	q.starting[job] = time.Time{}
	return true
}

// Call returns the waiting objects for which a free slot is kept now, and which no earlier call has returned. The one
// that has waited longest comes first.
func (q *queue) Call(free int, now time.Time) (called []corev1.ObjectReference) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, w := range q.turns(free, now) {
		if !w.told {
			called = append(called, w.ref)
			w.told = true
		}
	}
	return called
}

// turns returns the objects that the free slots are kept for.
func (q *queue) turns(free int, now time.Time) (first []*waiter) {
	overdue := func(w *waiter, limit time.Duration) bool { return !w.since.IsZero() && now.Sub(w.since) > limit }
	q.waiting = slices.DeleteFunc(q.waiting, func(w *waiter) bool { return overdue(w, forgotten) })
	for _, w := range q.waiting {
		if len(first) >= free {
			break
		}
		if w.since.IsZero() {
			w.since = now
		}
		if !overdue(w, turn) {
			first = append(first, w)
		}
	}
	return first
}

// Leave takes an object out of the queue, and reports whether it was there.
func (q *queue) Leave(id naming.Object) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.remove(id)
}

func (q *queue) remove(id naming.Object) bool {
	before := len(q.waiting)
	q.waiting = slices.DeleteFunc(q.waiting, func(w *waiter) bool { return w.id == id })
	return len(q.waiting) < before
}

// Len returns the number of objects that wait.
func (q *queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

// Starting returns the Jobs that have a reservation.
func (q *queue) Starting(now time.Time) []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	maps.DeleteFunc(q.starting, func(_ string, end time.Time) bool { return !end.IsZero() && now.After(end) })
	return slices.Collect(maps.Keys(q.starting))
}

// Release ends the reservation of a Job that now exists, or never will.
func (q *queue) Release(job string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.starting, job)
}

// Expire ends the reservation of a Job at a later time, because it may yet appear.
func (q *queue) Expire(job string, at time.Time) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.starting[job] = at
}
