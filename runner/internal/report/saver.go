package report

import (
	"sync"
	"time"
)

// savePause is the minimum time between two saves that events of a step trigger. A burst of changes
// must not keep a core busy that the runtime could use; a save takes a tenth of a millisecond. The
// pause is short because a resource created during it is recorded nowhere if everything is killed
// then.
const savePause = 2 * time.Millisecond

// saver saves at once, unless the last save was less than savePause ago. Then it saves once when
// the pause is over.
type saver struct {
	mu   sync.Mutex
	last time.Time
	due  bool // a save is scheduled
}

func (s *saver) soon(save func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.due {
		return
	}
	if pause := savePause - time.Since(s.last); pause > 0 {
		s.due = true
		time.AfterFunc(pause, func() { s.now(save) })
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
