package runtime

import (
	"io"
	"time"
)

const (
	// burstPause is how long the lines of a burst gather in the pipe. Waking up for each costs more
	// than parsing it, on the cores that the runtime needs. It must be far shorter than the time for
	// which the journal says after a change that it may be behind.
	burstPause = 10 * time.Millisecond
	// burstAfter is how many changes of a step are never delayed. So few cost nothing.
	burstAfter = 64
	// backlog is the size of a read in bytes from which a pause might let the pipe fill.
	backlog = 32 << 10
)

// paced passes on the output of a step, and pauses after a read in which a change began. So the first
// change after a quiet time, which the journal must get at once, never waits.
type paced struct {
	to    io.Writer
	begun func() int // counts the changes so far
}

func (p paced) Write(data []byte) (int, error) {
	before := p.begun()
	n, err := p.to.Write(data)
	if p.begun() > max(before, burstAfter) && len(data) < backlog {
		time.Sleep(burstPause)
	}
	return n, err
}
