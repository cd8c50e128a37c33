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

	// These serve every save, because a new gzip.Writer takes 1 MiB.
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
	if err := decompress(io.Discard, compressed); err != nil { // before the answer has begun, and without a copy in memory
		return fmt.Errorf("the state is damaged: %w", err)
	}
	_ = decompress(w, compressed) // only the runtime can fail now
	return nil
}

// decompress reads only the first member. What follows is a chunk left behind by a larger state.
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
		h.compressor = gzip.NewWriter(nil)
	}
	h.compressed.Reset()
	h.compressor.Reset(&h.compressed)
	size, err := io.Copy(h.compressor, body)
	if err != nil || size == 0 {
		return fmt.Errorf("the state has not arrived whole: %w", cmp.Or(err, io.ErrUnexpectedEOF))
	}
	_ = h.compressor.Close() // cannot fail in memory
	return h.repeat(ctx, func(ctx context.Context) error { return h.state.Save(ctx, h.compressed.Bytes()) })
}

// lock names the holder of a lock that is held, because only then does a runtime wait for it.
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

// unlock fails in the words of the kubernetes backend if somebody has taken the lock away. It looks before it
// releases, because a release whose answer is lost finds the lock gone too.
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
