// Package outlet writes a process's output without ever blocking the process for long.
//
// A pipe whose reader is busy, paused or stuck blocks its writer. An outlet buffers the text in
// memory instead, up to a limit. If the reader then takes nothing for a while, lines are dropped,
// and a notice in the output says how many.
package outlet

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"sync"
	"time"
)

const (
	// capacity is the size of the buffer in bytes.
	capacity = 1 << 20
	// chunk is how many bytes are written at once. A pipe that has room accepts that many in one
	// go.
	chunk = 4 << 10
)

// Patience is how long the reader may read nothing before an [Outlet] with a full buffer drops lines. Running applies
// normally, and Stopped once the process has been asked to stop.
type Patience struct{ Running, Stopped time.Duration }

// Outlet is a buffered [io.Writer] that drops lines rather than block on a stuck reader. It is safe for concurrent use.
// See [New].
type Outlet struct {
	w        io.Writer
	patience Patience
	stopped  <-chan struct{}
	closed   chan struct{}

	mu    sync.Mutex
	moved sync.Cond // signalled when a field below has changed, or a wait has timed out
	queue []byte
	since time.Time // when the reader last took something, or when text was added to an empty queue
	lost  int       // dropped lines that no notice has reported yet
	err   error     // from writing to w
	done  bool      // Close was called
}

// New returns an outlet that writes to w. Once the channel stopped is closed, the outlet uses [Patience.Stopped]
// instead of [Patience.Running]. Every outlet has to be closed.
func New(w io.Writer, patience Patience, stopped <-chan struct{}) *Outlet {
	o := &Outlet{w: w, patience: patience, stopped: stopped, closed: make(chan struct{})}
	o.moved.L = &o.mu
	go o.pump()
	go func() {
		select {
		case <-stopped:
			o.wake()
		case <-o.closed:
		}
	}()
	return o
}

// Write queues p for the reader. If the buffer is full, Write waits for room, but only for as long as the reader keeps
// taking text. If the reader has taken nothing for the time that [Patience] gives, Write drops p, which is not an
// error. It returns the error of an earlier write to w, for example because the pipe is closed.
func (o *Outlet) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.full() && o.wait(o.untilLoss()) {
	}
	switch {
	case o.err != nil:
		return 0, o.err
	case o.full():
		o.lost += max(bytes.Count(p, []byte("\n")), 1)
		return len(p), nil
	}
	o.confess()
	o.add(p)
	return len(p), nil
}

// Close waits until the reader has taken everything. There is no time limit, because a person may be reading page by
// page. But once the process has been asked to stop, Close gives up if the reader takes nothing for [Patience.Stopped].
func (o *Outlet) Close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.queue) > 0 && o.wait(o.untilGivenUp()) {
	}
	if !o.done {
		o.done = true
		close(o.closed)
	}
	o.moved.Broadcast()
}

// pump passes the queue on to the reader until Close. If the reader never takes anything, pump
// blocks until the process ends.
func (o *Outlet) pump() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for {
		for len(o.queue) == 0 {
			if o.done {
				return
			}
			o.moved.Wait()
		}
		next := o.queue[:min(len(o.queue), chunk)]
		o.mu.Unlock()
		_, err := o.w.Write(next)
		o.mu.Lock()
		o.queue = o.queue[len(next):]
		if err != nil {
			o.err, o.queue, o.lost = err, nil, 0
		}
		o.since = time.Now()
		o.confess()
		o.moved.Broadcast()
	}
}

func (o *Outlet) full() bool { return len(o.queue) >= capacity }

func (o *Outlet) add(p []byte) {
	if len(o.queue) == 0 {
		o.since = time.Now()
	}
	o.queue = append(o.queue, p...)
	o.moved.Broadcast()
}

// confess adds a notice in place of the dropped lines, once there is room.
func (o *Outlet) confess() {
	if o.lost > 0 && !o.full() {
		o.add(fmt.Appendf(nil, "[%d lines are missing here: nobody read them in time]\n", o.lost))
		o.lost = 0
	}
}

func (o *Outlet) untilLoss() time.Duration {
	if o.hurried() {
		return o.patience.Stopped
	}
	return o.patience.Running
}

func (o *Outlet) untilGivenUp() time.Duration {
	if o.hurried() {
		return o.patience.Stopped
	}
	return math.MaxInt64
}

func (o *Outlet) hurried() bool {
	select {
	case <-o.stopped:
		return true
	default:
		return false
	}
}

// wait blocks until the outlet changes, or its timer fires. It returns false without waiting if writing has failed, or
// if the reader has taken nothing for at least the given duration.
func (o *Outlet) wait(patience time.Duration) bool {
	left := patience - time.Since(o.since)
	if o.err != nil || left <= 0 {
		return false
	}
	timer := time.AfterFunc(left, o.wake)
	defer timer.Stop()
	o.moved.Wait()
	return true
}

// wake wakes all waiters. It holds the lock, so it cannot run between a waiter's check and its
// sleep.
func (o *Outlet) wake() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.moved.Broadcast()
}
