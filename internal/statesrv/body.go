package statesrv

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

const (
	stallTime  = 30 * time.Second // how long a body may send nothing before the request fails
	uploadTime = 15 * time.Minute // how long a whole body may take
)

const (
	smallBody   = 1 << 20 // in bytes; a larger body needs one of the largeBodies slots
	largeBodies = 4       // how many large bodies may be received at the same time, to limit the memory
	turnTime    = time.Minute
)

// buffers reuses the memory of earlier bodies, because new memory would have to be cleared.
type buffers struct{ pool sync.Pool }

func (b *buffers) take() *bytes.Buffer {
	if buffer, ok := b.pool.Get().(*bytes.Buffer); ok {
		return buffer
	}
	return &bytes.Buffer{}
}

// give puts a buffer back into the pool, unless it is large. The caller must not use it afterwards.
func (b *buffers) give(buffer *bytes.Buffer) {
	if buffer.Cap() <= smallBody {
		buffer.Reset()
		b.pool.Put(buffer)
	}
}

// turns is a semaphore that limits how many large bodies are received or stored at the same time. A turn is one of its
// slots.
type turns chan struct{}

func (t turns) take(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, turnTime)
	defer cancel()
	select {
	case t <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%d large states are being received already: %w", cap(t), ctx.Err())
	}
}

// readBody reads at most limit bytes into b. It refuses a longer body with 413, and one that stalls or is cut short
// with 400. A body of more than smallBody bytes first needs a slot of the given semaphore, and readBody returns
// errNoTurn if no slot is free within a minute. Call the returned function once the body is no longer needed, to free
// the slot.
func readBody(w http.ResponseWriter, r *http.Request, limit int64, large turns, b *bytes.Buffer) (done func(), err error) {
	done = func() {}
	if r.ContentLength > limit {
		return done, tooLarge(limit)
	}
	body := &patient{
		r: http.MaxBytesReader(w, r.Body, limit), conn: http.NewResponseController(w), end: time.Now().Add(uploadTime),
		ctx: r.Context(), large: large,
	}
	err = body.all(r.ContentLength, b)
	if body.holds {
		done = func() { <-large }
	}
	return done, err
}

// readLock reads the body of a lock or unlock request.
func readLock(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	var b bytes.Buffer
	_, err := readBody(w, r, maxLockBody, nil, &b)
	return b.Bytes(), err
}

// all reads the whole body. length is negative if unknown.
func (p *patient) all(length int64, b *bytes.Buffer) error {
	if length > smallBody {
		if err := p.takeTurn(); err != nil {
			return err
		}
	}
	if length > 0 { // Allocate for the whole body at once. Memory costs nothing until it is written to.
		b.Grow(int(length) + bytes.MinRead)
	}
	_, err := b.ReadFrom(p)
	if err == nil {
		_ = p.conn.SetReadDeadline(time.Time{}) // the handler may take its time
	} else {
		_ = p.conn.SetReadDeadline(time.Now()) // otherwise, net/http would wait for the rest
	}
	var long *http.MaxBytesError
	switch {
	case errors.As(err, &long):
		return tooLarge(long.Limit)
	case errors.Is(err, errNoTurn):
		return err
	case err != nil:
		return badRequest("the body did not arrive: %v", err)
	}
	return nil
}

func tooLarge(limit int64) *Refusal {
	return &Refusal{Status: http.StatusRequestEntityTooLarge, Message: fmt.Sprintf("the body is longer than %d bytes", limit)}
}

// patient reads a request's body. It renews the connection's deadline before each read, so that a slow upload succeeds,
// but a stalled or endless one fails.
type patient struct {
	r    io.Reader
	conn *http.ResponseController
	end  time.Time
	n    int64

	ctx   context.Context
	large turns
	holds bool // whether the request holds a slot of the semaphore for large bodies
}

var errNoTurn = errors.New("try again")

func (p *patient) takeTurn() error {
	if err := p.large.take(p.ctx); err != nil {
		return fmt.Errorf("%w: %w", errNoTurn, err)
	}
	p.holds = true
	return nil
}

func (p *patient) Read(b []byte) (int, error) {
	if p.n > smallBody && !p.holds { // the length was not known in advance
		if err := p.takeTurn(); err != nil {
			return 0, err
		}
	}
	next := time.Now().Add(stallTime)
	if next.After(p.end) {
		next = p.end
	}
	// This fails for a writer without a connection, as in tests. That does not matter.
	_ = p.conn.SetReadDeadline(next)
	n, err := p.r.Read(b)
	p.n += int64(n)
	return n, err
}

// contentMD5 returns the value of the Content-MD5 header, or nil if there is none. It returns a
// Refusal (400) if the header is invalid.
func contentMD5(r *http.Request) ([]byte, error) {
	text := r.Header.Get("Content-MD5")
	if text == "" {
		return nil, nil
	}
	sum, err := base64.StdEncoding.DecodeString(text)
	if err != nil || len(sum) != 16 {
		return nil, badRequest("Content-MD5 %.40q is not 16 bytes in base64", text)
	}
	return sum, nil
}
