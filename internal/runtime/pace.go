package runtime

import (
	"io"
	"time"
)

const (
	// burstPause is how long the runner lets lines gather in the pipe while many changes begin. Waking up for each line
	// costs more than parsing it, on the cores that the runtime needs. The pause must be far shorter than the time for
	// which the journal marks itself as possibly behind after a change.
	burstPause = 10 * time.Millisecond
	// burstAfter is how many changes of a step are read without any pause. That few cost no noticeable CPU time.
	burstAfter = 64
	// backlog is the size of a read, in bytes, from which there is no pause, because the pipe might fill up and block
	// the runtime.
	backlog = 32 << 10
)

// paced passes on the output of a step, and sleeps briefly after a read in which a change began, so that a burst of
// lines is read at once. Because it sleeps after the read, the first change after a quiet time is never delayed. The
// journal must get that change at once.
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
