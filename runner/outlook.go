package runner

import (
	"context"
	"time"
)

// outlook has answers about the lock and the state that are needed before the first step. The
// requests run while the run prepares, so they cost no extra time.
type outlook struct {
	cancel  context.CancelFunc
	scanned chan error     // receives the error of the first scan of the state once
	free    chan time.Time // receives once when the lock was seen free, or the zero time
	freeAt  time.Time      // the value from free, once init has ended
}

// lookOut starts the requests. Nobody has to wait for the answers: cancel ends them.
func (r *run) lookOut(ctx context.Context) *outlook {
	ctx, cancel := r.stop.Context(ctx)
	o := &outlook{cancel: cancel, scanned: make(chan error, 1), free: make(chan time.Time, 1)}
	keeper, c := r.keeper, r.cluster // a local run replaces its keeper soon
	wanted := keeper != nil && r.budget.left() > 0 && r.stale.id == ""
	go func() {
		var err error
		if c != nil {
			err = c.state.Prefetch(ctx)
		}
		o.scanned <- err
		var free time.Time
		if wanted {
			free = glance(ctx, keeper)
		}
		o.free <- free
	}()
	return o
}

// glanceAge is how long a lock that was seen free is assumed to be free.
const glanceAge = time.Second

// justFree reports whether the lock was seen free a moment ago.
func (o *outlook) justFree() bool { return o != nil && time.Since(o.freeAt) < glanceAge }

// glance returns the current time if the lock is free, and the zero time otherwise.
func glance(ctx context.Context, keeper lockKeeper) (free time.Time) {
	ctx, cancel := context.WithTimeout(ctx, lookTimeout)
	defer cancel()
	if holder, err := keeper.Holder(ctx); err == nil && holder == nil {
		free = time.Now()
	}
	return free
}
