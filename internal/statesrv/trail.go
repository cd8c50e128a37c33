package statesrv

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// After each update of a state's convenience files, the worker pauses, so that the next update covers several changes.
// The pause doubles from firstPause up to longPause while changes continue, since nobody can read files that change all
// the time.
const (
	firstPause = 200 * time.Millisecond
	longPause  = time.Second
)

// trail updates the convenience files, such as state.tfstate, in the background. They are written after the request was
// answered, and once for all changes made in the meantime. A crash loses nothing, because [States.Repair] updates the
// files at the next start.
type trail struct {
	write func(name string)

	mu     sync.Mutex
	states map[string]*follower
}

// follower is the worker for one state. It exists while there is something to do.
type follower struct {
	// The channel now is closed when the update in progress is done. The channel next is closed when the following
	// update is done. Each is nil if there is no such update.
	next, now chan struct{}
	hurry     chan struct{}
}

// add schedules an update of a state's files, and starts a worker for the state if there is none.
func (t *trail) add(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.states[name]
	if f == nil {
		if t.states == nil {
			t.states = map[string]*follower{}
		}
		f = &follower{hurry: make(chan struct{}, 1)}
		t.states[name] = f
		go t.work(name, f)
	}
	if f.next == nil {
		f.next = make(chan struct{})
	}
}

// work updates a state's files whenever there were changes, with a pause after each update. It returns once a pause has
// passed without a change.
func (t *trail) work(name string, f *follower) {
	pause := firstPause
	for done := t.take(name, f); done != nil; done = t.take(name, f) {
		t.write(name)
		close(done)
		select {
		case <-f.hurry:
		case <-time.After(pause):
		}
		pause = min(2*pause, longPause)
	}
}

func (t *trail) take(name string, f *follower) (done chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f.now, f.next = f.next, nil
	if f.now == nil {
		delete(t.states, name)
	}
	return f.now
}

// wait waits until the files have all changes added before, or ctx is done.
func (t *trail) wait(ctx context.Context) {
	for _, done := range t.hurry() {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// hurry ends the pauses of all workers, and returns a channel for each running or scheduled update, which is closed
// when that update is done.
func (t *trail) hurry() (rounds []chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for f := range maps.Values(t.states) {
		select {
		case f.hurry <- struct{}{}:
		default:
		}
		rounds = append(rounds, f.now, f.next)
	}
	return slices.DeleteFunc(rounds, func(c chan struct{}) bool { return c == nil })
}
