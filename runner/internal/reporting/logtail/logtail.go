// Package logtail keeps the end of a run's log, and saves it in the background, so that it outlives a pod
// that is killed. Saving never fails a run or holds up its output.
package logtail

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/captf/captf-runner/internal/stored/history"
)

// Interval is the time between two saves of a log that grows.
const Interval = 3 * time.Second

// ErrRefused means that another attempt to save is of no use.
var ErrRefused = errors.New("refused")

// Tail keeps the last [history.MaxLog] bytes that were written to it. It must get only text whose secrets
// are masked. The zero value is ready for use.
type Tail struct {
	mu      sync.Mutex
	ring    [history.MaxLog]byte
	written int64
}

// Write never fails.
func (t *Tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for rest := p; len(rest) > 0; {
		n := copy(t.ring[t.written%history.MaxLog:], rest)
		t.written += int64(n)
		rest = rest[n:]
	}
	return len(p), nil
}

// since returns the end of the log, starting at a whole line, and the number of bytes written so far. The argument
// known is that number from an earlier call. If nothing has been added since then, it returns no text.
func (t *Tail) since(known int64) (_ history.Log, length int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.written == known:
		return history.Log{}, known
	case t.written <= history.MaxLog:
		return history.Log{Text: bytes.Clone(t.ring[:t.written])}, t.written
	}
	oldest := t.written % history.MaxLog
	text := append(append(make([]byte, 0, history.MaxLog), t.ring[oldest:]...), t.ring[:oldest]...)
	text = text[bytes.IndexByte(text[:len(text)-1], '\n')+1:]
	return history.Log{Text: text, Omitted: t.written - int64(len(text))}, t.written
}

// Keep saves the log at once, and then whenever it has grown in an interval. It calls the function warn for the first
// save that fails, and stops saving after [ErrRefused]. The returned function saves the rest, and waits for that at
// most for the time that it is given.
func (t *Tail) Keep(save func(context.Context, history.Log) error, interval time.Duration, warn func(error)) (finish func(patience time.Duration)) {
	ctx, abandon := context.WithCancel(context.Background())
	finishing := make(chan struct{})
	var saver sync.WaitGroup
	saver.Go(func() {
		saved, warned := int64(-1), false
		for last := false; ; {
			log, length := t.since(saved)
			var err error
			if length != saved {
				err = save(ctx, log)
			}
			switch {
			case err == nil:
				saved = length
			case !warned && ctx.Err() == nil:
				warned = true
				warn(err)
			}
			if last || errors.Is(err, ErrRefused) {
				return
			}
			select {
			case <-time.After(interval):
			case <-finishing:
				last = true
			}
		}
	})
	return func(patience time.Duration) {
		defer abandon()
		defer time.AfterFunc(patience, abandon).Stop()
		close(finishing)
		saver.Wait()
	}
}
