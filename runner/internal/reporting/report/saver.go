package report

import (
	"sync"
	"time"
)

// The minimum time between two saves that events of a step trigger. A burst of changes must not keep
// a core busy that the runtime could use.
const (
	// savePause is short, because the result may be the only record of what a killed run has created.
	savePause = 2 * time.Millisecond
	// crowdedPause applies instead if the step has a journal, and has begun more changes than a result can name.
	crowdedPause = 100 * time.Millisecond
)

// saver saves at once, unless the last save was less than a pause ago. Then it saves once when
// the pause is over.
type saver struct {
	mu   sync.Mutex
	last time.Time
	due  bool // a save is scheduled
}

func (s *saver) soon(pause time.Duration, save func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.due {
		return
	}
	if left := pause - time.Since(s.last); left > 0 {
		s.due = true
		time.AfterFunc(left, func() { s.now(save) })
		return
	}
	save()
	s.last = time.Now()
}

func (s *saver) now(save func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.due {
		save()
		s.due, s.last = false, time.Now()
	}
}

// settle waits for a running save and cancels a scheduled one.
func (s *saver) settle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.due = false
}
