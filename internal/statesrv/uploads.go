package statesrv

import (
	"context"
	"sync"
	"time"
)

// uploads tracks the writes whose bodies are being received. If a client sends a write and the
// unlock at the same time, the unlock must come second.
type uploads struct {
	mu      sync.Mutex
	pending map[upload]*pending
}

type upload struct{ name, lockID string }

type pending struct {
	count int
	done  chan struct{}
}

// patience is how long an unlock waits for uploads under the same lock.
const patience = time.Minute

// begin records that an upload is in progress, until the returned function is called.
func (u *uploads) begin(up upload) (end func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.pending == nil {
		u.pending = map[upload]*pending{}
	}
	p := u.pending[up]
	if p == nil {
		p = &pending{done: make(chan struct{})}
		u.pending[up] = p
	}
	p.count++
	return func() { u.end(up, p) }
}

func (u *uploads) end(up upload, p *pending) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if p.count--; p.count == 0 {
		delete(u.pending, up)
		close(p.done)
	}
}

// wait waits until no write of this state with this lock ID is in progress, but no longer than patience.
func (u *uploads) wait(ctx context.Context, up upload) {
	u.mu.Lock()
	p := u.pending[up]
	u.mu.Unlock()
	if p == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	select {
	case <-p.done:
	case <-ctx.Done():
	}
}
