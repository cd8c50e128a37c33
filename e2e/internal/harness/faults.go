package harness

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// Faults sits between a run and the server with its state, and injects a fault into the requests that a test chooses.
type Faults struct {
	mu     sync.Mutex
	harm   func(*http.Request) Fate
	harmed int
	stalls atomic.Int32
	closed chan struct{} // closed when the test is over
}

// Fate is what happens to a request.
type Fate int

const (
	Passes       Fate = iota
	Fails             // 500, a temporary fault
	Denied            // 403, a permanent refusal
	TooLarge          // 413
	Hangs             // the request is neither carried out nor answered
	Cut               // the connection breaks
	Unheard           // the server carries it out, but a proxy loses the answer and responds with 502
	Unanswered        // the server carries it out, but never answers
	Throttled         // 429, with a Retry-After of 8 s
	Unauthorized      // 401, as from an API server that cannot check a token
	Forbidden         // 403, as a Status of the Kubernetes API server
	EtcdAway          // 500, with the error that the API server passes on when etcd is down
)

// Harms sets the function that chooses the fault for each request from now on. If harm is nil, all requests pass.
func (h *Faults) Harms(harm func(*http.Request) Fate) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.harm = harm
}

// fate returns what happens to a request.
func (h *Faults) fate(r *http.Request) Fate {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.harm == nil {
		return Passes
	}
	fate := h.harm(r)
	if fate != Passes {
		h.harmed++
	}
	return fate
}

// WantHarmed fails the test if no fault was injected, which means that the run has sent no matching request.
func (h *Faults) WantHarmed(t *testing.T) {
	t.Helper()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.harmed == 0 {
		t.Error("the run has sent no request that the test harms")
	}
}

func (h *Faults) wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch h.fate(r) {
		case Passes:
			next.ServeHTTP(w, r)
		case Fails:
			http.Error(w, "broken on demand", http.StatusInternalServerError)
		case Denied:
			http.Error(w, "refused on demand", http.StatusForbidden)
		case TooLarge:
			http.Error(w, "too large on demand", http.StatusRequestEntityTooLarge)
		case Throttled:
			w.Header().Set("Retry-After", "8")
			writeStatus(w, http.StatusTooManyRequests, "Too many requests, please try again later.")
		case Unauthorized:
			writeStatus(w, http.StatusUnauthorized, "Unauthorized")
		case Forbidden:
			writeStatus(w, http.StatusForbidden, `it is forbidden: User "runner" cannot do that`)
		case EtcdAway:
			writeStatus(w, http.StatusInternalServerError, "rpc error: code = Unavailable desc = transport is closing")
		case Unheard:
			next.ServeHTTP(httptest.NewRecorder(), r)
			http.Error(w, "bad gateway", http.StatusBadGateway)
		case Cut:
			panic(http.ErrAbortHandler)
		case Hangs:
			_, _ = io.Copy(io.Discard, r.Body) // otherwise the server does not notice when the client is gone
			h.stall(r)
		case Unanswered:
			next.ServeHTTP(httptest.NewRecorder(), r)
			h.stall(r)
		}
	})
}

// writeStatus answers as an API server does.
func writeStatus(w http.ResponseWriter, code int, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	fmt.Fprintf(w, `{"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": %d, "message": %q}`, code, message)
}

// stall keeps a client waiting until it gives up.
func (h *Faults) stall(r *http.Request) {
	h.stalls.Add(1)
	select {
	case <-r.Context().Done():
	case <-h.closed:
	}
}

// Stalls returns how many requests have been left without an answer. An [Unanswered] one counts once it is carried out.
func (h *Faults) Stalls() int32 { return h.stalls.Load() }

// Faulty returns a fixture whose state is on a statesrv, and the [Faults] in front of that server.
func Faulty(t *testing.T, runtime tools.Runtime) (*Fixture, *Faults) {
	t.Helper()
	h := &Faults{closed: make(chan struct{})}
	f := New(t, runtime, func(t *testing.T, f *Fixture) Backend { return Asked{Serve(t, f, h.wrap)} })
	t.Cleanup(func() { close(h.closed) }) // ends the stalled requests before the server waits for them
	return f, h
}

// TakesLock and the functions after it select requests for [When], [Nth] and [AfterThat]: those of the http backend,
// the runner's GET of the lock, and writes of a Lease.
func TakesLock(r *http.Request) bool   { return r.Method == "LOCK" }
func WritesState(r *http.Request) bool { return r.Method == http.MethodPost }
func ReadsState(r *http.Request) bool {
	return r.Method == http.MethodGet && !LooksAtLock(r)
}
func LooksAtLock(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/lock")
}
func WritesLease(r *http.Request) bool { return About("leases")(r) && r.Method != http.MethodGet }
func Everything(*http.Request) bool    { return true }

// When returns a function for [Faults.Harms] that gives the fault f to every request that matches.
func When(matches func(*http.Request) bool, f Fate) func(*http.Request) Fate {
	return func(r *http.Request) Fate {
		if matches(r) {
			return f
		}
		return Passes
	}
}

// Nth returns a function for [Faults.Harms] that gives the fault f only to the nth request that matches.
func Nth(n int32, matches func(*http.Request) bool, f Fate) func(*http.Request) Fate {
	var seen atomic.Int32
	return func(r *http.Request) Fate {
		if matches(r) && seen.Add(1) == n {
			return f
		}
		return Passes
	}
}

// AfterThat returns a function for [Faults.Harms] that gives the fault f to the requests that match, but only after it
// has seen a request for which first returns true.
func AfterThat(first, matches func(*http.Request) bool, f Fate) func(*http.Request) Fate {
	var seen atomic.Bool
	return func(r *http.Request) Fate {
		if first(r) {
			seen.Store(true)
		} else if seen.Load() && matches(r) {
			return f
		}
		return Passes
	}
}

// Either matches what at least one of the two matches.
func Either(a, b func(*http.Request) bool) func(*http.Request) bool {
	return func(r *http.Request) bool { return a(r) || b(r) }
}

// FaultyCluster returns a fixture on the real API server. The run reaches it through a proxy with
// faults, the test itself directly.
func FaultyCluster(t *testing.T, runtime tools.Runtime) (*Fixture, *Kubernetes, *Faults) {
	t.Helper()
	f, k := ClusterFixture(t, runtime)
	h := &Faults{closed: make(chan struct{})}
	proxy := httptest.NewTLSServer(h.wrap(k.Server.Forward(t)))
	t.Cleanup(proxy.Close)
	t.Cleanup(func() { close(h.closed) })
	k.Kubeconfig = kubetest.Redirect(t, k.Kubeconfig, proxy.URL, proxy.Certificate())
	return f, k, h
}

// About matches requests about objects of a resource, such as events.
func About(resource string) func(*http.Request) bool {
	return func(r *http.Request) bool { return strings.Contains(r.URL.Path+"/", "/"+resource+"/") }
}

// WritesSecret matches the requests that save a state to its Secret.
func (k *Kubernetes) WritesSecret(r *http.Request) bool {
	return r.Method != http.MethodGet && strings.HasSuffix(r.URL.Path, "/secrets/"+naming.StateSecret(k.Suffix, 0))
}
