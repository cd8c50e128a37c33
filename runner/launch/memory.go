package launch

import (
	"sync"
	"sync/atomic"

	"github.com/captf/captf-runner/runner/launch/internal/queue"
)

// memory is what the passes of one launcher share. It is behind a pointer because callers copy
// launchers, for example to give one the clients of another namespace.
type memory struct {
	of    *Launcher
	watch atomic.Pointer[watch] // nil without [Launcher.Watch]
	queue queue.Queue
	// admitting is held from counting the free slots until one is taken.
	admitting sync.Mutex
	// witnessed has the UIDs of the objects whose witness is known to exist.
	witnessed sync.Map
}

// remembering guards the field mem of every launcher.
var remembering sync.Mutex

// memory returns the launcher's own memory. A new launcher or a copy starts with an empty one.
func (l *Launcher) memory() *memory {
	remembering.Lock()
	defer remembering.Unlock()
	if l.mem == nil || l.mem.of != l {
		l.mem = &memory{of: l}
	}
	return l.mem
}

// watching returns the launcher's watch, or nil.
func (l *Launcher) watching() *watch { return l.memory().watch.Load() }
