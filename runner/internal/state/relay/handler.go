package relay

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/captf/captf-runner/internal/stored/squeeze"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/lock"
)

const (
	methodLock   = "LOCK"
	methodUnlock = "UNLOCK"
)

// handler speaks the protocol of the http backend, for one request at a time.
type handler struct {
	patience
	state  State
	faults faults

	// These are reused for every save, because a new gzip.Writer takes 1 MiB.
	compressor *gzip.Writer
	compressed bytes.Buffer
}

func hasPassword(request *http.Request, want string) bool {
	_, password, _ := request.BasicAuth()
	return subtle.ConstantTimeCompare([]byte(password), []byte(want)) == 1
}

// serve writes nothing to w if it returns an error.
func (h *handler) serve(ctx context.Context, w http.ResponseWriter, request *http.Request) error {
	switch request.Method {
	case http.MethodGet:
		return h.load(ctx, w)
	case http.MethodPost:
		return h.save(ctx, request.Body)
	case methodLock:
		return h.lock(ctx, w, request.Body)
	case methodUnlock:
		return h.unlock(ctx, request.Body)
	}
	return fmt.Errorf("the relay has no method %s", request.Method)
}

func (h *handler) load(ctx context.Context, w http.ResponseWriter) error {
	var compressed []byte
	err := h.repeat(ctx, func(ctx context.Context) (err error) {
		compressed, err = h.state.Load(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if compressed == nil {
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	// Verify the state before the response begins, without holding a decompressed copy in memory.
	if err := decompress(io.Discard, compressed); err != nil {
		return fmt.Errorf("the state is damaged: %w", err)
	}
	_ = decompress(w, compressed) // only the runtime can fail now
	return nil
}

// decompress writes the first gzip member of a compressed state to w. It ignores what follows, which is a chunk left
// behind by a larger state.
func decompress(w io.Writer, compressed []byte) error {
	z, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return err
	}
	z.Multistream(false)
	_, err = io.Copy(w, z)
	return err
}

func (h *handler) save(ctx context.Context, body io.Reader) error {
	if h.compressor == nil {
		h.compressor = squeeze.NewWriter(nil)
	}
	h.compressed.Reset()
	h.compressor.Reset(&h.compressed)
	size, err := io.Copy(h.compressor, body)
	if err != nil || size == 0 {
		return fmt.Errorf("the state has not arrived whole: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	}
	_ = h.compressor.Close() // cannot fail in memory
	compressed := squeeze.Fit(h.compressed.Bytes(), squeeze.SecretSize)
	return h.repeat(ctx, func(ctx context.Context) error { return h.state.Save(ctx, compressed) })
}

// lock serves a LOCK request. If the lock is held, the response names its holder, because a runtime waits for a lock
// only then.
func (h *handler) lock(ctx context.Context, w http.ResponseWriter, body io.Reader) error {
	own, err := readInfo(body)
	if err == nil {
		err = h.repeat(ctx, func(ctx context.Context) error { return h.state.Acquire(ctx, own, "") })
	}
	if !errors.Is(err, lock.ErrHeld) {
		return err
	}
	holder, _ := h.state.Holder(ctx) // it may be free by now, which the runtime finds when it asks again
	w.WriteHeader(http.StatusLocked)
	_ = json.NewEncoder(w).Encode(cmp.Or(holder, &lock.Info{ID: "unknown"}))
	return nil
}

// unlock serves an UNLOCK request. If somebody has broken the lock, it fails with the same text as the kubernetes
// backend. It checks the holder before it releases the lock. Afterwards, a lock that somebody has broken would look the
// same as a release that has succeeded and was retried because its answer was lost.
func (h *handler) unlock(ctx context.Context, body io.Reader) error {
	own, err := readInfo(body)
	if err != nil {
		return err
	}
	var holder *lock.Info
	err = h.repeat(ctx, func(ctx context.Context) (err error) {
		holder, err = h.state.Holder(ctx)
		return err
	})
	if err != nil {
		return err
	}
	switch backend.Compare(holder, own.ID).Outcome {
	case lock.AlreadyUnlocked:
		return errors.New("state is already unlocked")
	case lock.HeldByOther:
		return fmt.Errorf("lock id %q does not match existing lock", own.ID)
	}
	return h.repeat(ctx, func(ctx context.Context) error {
		_, err := h.state.Release(ctx, own.ID, nil)
		return err
	})
}

func readInfo(body io.Reader) (lock.Info, error) {
	text, err := io.ReadAll(body)
	if err != nil {
		return lock.Info{}, err
	}
	return lock.ParseInfo(string(text))
}
