package runtime

import (
	"context"
	"math"
	"sync"
	"time"
)

// minBetween is the minimum time between the second SIGINT and SIGKILL. A runtime whose state
// server hangs gives up by itself 5 s after the second SIGINT.
const minBetween = 6 * time.Second

// Stop is the request to end a run early, together with its budget: the time that the run has left after the request.
// The first SIGTERM or SIGINT, or the deadline, starts the clock, and everything up to the last byte of the result must
// fit into the budget. Create one with [NewStop]; the zero value is not usable. A Stop is safe for concurrent use.
type Stop struct {
	// Patient gives a child one signal, and all the time that it takes. The budget is then never used up, and only sizes
	// each of the runner's own pauses and requests. Set it before the request.
	Patient bool
	// LastCall, once it is closed, gives the child of a patient stop a second signal after all. Set it before the first
	// child.
	LastCall <-chan struct{}

	requested context.Context // ends with the request and has its cause
	request   context.CancelCauseFunc

	mu     sync.Mutex
	budget time.Duration
	at     time.Time // time of the request
}

// NewStop returns a stop that has not been requested yet. The budget starts with the request.
func NewStop(budget time.Duration) *Stop {
	s := &Stop{budget: budget}
	s.requested, s.request = context.WithCancelCause(context.Background())
	return s
}

// Request starts the clock. Only the first request counts. Request reports whether this was the
// first.
func (s *Stop) Request(cause error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Cause() != nil {
		return false
	}
	s.at = time.Now()
	s.request(cause)
	return true
}

// Budget returns how long a run may take after the request.
func (s *Stop) Budget() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.budget
}

// SetBudget changes the budget, for a run that learns it only after its start. It must come before the first child.
func (s *Stop) SetBudget(budget time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.budget = budget
}

// Done returns a channel that is closed when the stop is requested.
func (s *Stop) Done() <-chan struct{} { return s.requested.Done() }

// AfterFunc calls f in its own goroutine when the stop is requested, unless the returned function
// is called before.
func (s *Stop) AfterFunc(f func()) (forget func() bool) { return context.AfterFunc(s.requested, f) }

// Context returns a context that ends when the stop is requested, with the same cause.
func (s *Stop) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	forget := s.AfterFunc(func() { cancel(s.Cause()) })
	return ctx, func() { forget(); cancel(nil) }
}

// Cause returns the cause given to the first request, or nil if there was none yet.
func (s *Stop) Cause() error { return context.Cause(s.requested) }

// Deadline returns the end of the budget. It is zero until the stop is requested.
func (s *Stop) Deadline() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.at.IsZero() {
		return time.Time{}
	}
	if s.Patient {
		return time.Now().Add(s.budget)
	}
	return s.at.Add(s.budget)
}

// Left returns how much of the budget remains, counted from the request even if the stop is patient. After that time, the
// pod may be killed at any moment. Before the request, there is no limit.
func (s *Stop) Left() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.at.IsZero() {
		return math.MaxInt64
	}
	return s.budget - time.Since(s.at)
}

// ladder says how long after the first SIGINT a child gets the second one and then SIGKILL.
type ladder struct {
	again, kill time.Duration
	lastCall    <-chan struct{} // brings the second SIGINT forward; may be nil
}

// newLadder divides a stop budget:
//
//	0 ........................ again ......... kill ........ budget
//	  the child saves its state  6 s or more     rescue, result
//
// A quarter of the budget, 10 s at most, is kept for the rescue of the state and the result. If the rest is too short
// for 6 s between the second SIGINT and SIGKILL, the second SIGINT comes halfway.
func newLadder(budget time.Duration) ladder {
	kill := budget - min(budget/4, 10*time.Second)
	return ladder{again: max(kill-minBetween, kill/2), kill: kill}
}

// ladder returns the times for a child that is asked to end now, when part of the budget may be
// used up already.
func (s *Stop) ladder() ladder {
	l := newLadder(s.Budget())
	used := time.Since(s.Deadline().Add(-s.Budget()))
	return ladder{again: max(l.again-used, 0), kill: max(l.kill-used, 0)}
}

// pressure is [Stop.ladder], except that a patient stop comes to a second signal only by [Stop.LastCall].
func (s *Stop) pressure() ladder {
	if s.Patient {
		return ladder{again: math.MaxInt64, kill: math.MaxInt64, lastCall: s.LastCall}
	}
	return s.ladder()
}
