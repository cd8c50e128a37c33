package console

import (
	"bytes"
	"io"
	"sync"
)

// Outbox passes writes on in their order, drops none, and never makes a writer wait. Without it, a program that reads
// the output slowly would hold up the journal, while the runtime goes on. The zero value is ready for use.
type Outbox struct {
	mu      sync.Mutex
	waiting []func() // the first one is being sent
}

// To returns a writer whose bytes reach w through the outbox. It hides the errors of w.
func (o *Outbox) To(w io.Writer) io.Writer { return addressed{o, w} }

// Flush waits until all that was written so far has been passed on.
func (o *Outbox) Flush() {
	done := make(chan struct{})
	o.post(func() { close(done) })
	<-done
}

type addressed struct {
	box *Outbox
	to  io.Writer
}

func (a addressed) Write(p []byte) (int, error) {
	p = bytes.Clone(p)
	a.box.post(func() { _, _ = a.to.Write(p) })
	return len(p), nil
}

func (o *Outbox) post(write func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.waiting = append(o.waiting, write); len(o.waiting) == 1 {
		go o.send()
	}
}

func (o *Outbox) send() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for ; len(o.waiting) > 0; o.waiting = o.waiting[1:] {
		write := o.waiting[0]
		o.mu.Unlock()
		write()
		o.mu.Lock()
	}
}
