// Package transcript records what a command prints, for tests that read it while the command is
// running.
package transcript

import (
	"bytes"
	"sync"
)

// Transcript is the output so far. The zero value is empty and ready to use, also concurrently.
type Transcript struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements io.Writer. It never fails.
func (t *Transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(p)
}

func (t *Transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}
