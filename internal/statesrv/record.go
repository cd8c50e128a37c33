package statesrv

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"
)

// RequestRecord describes one request and its outcome. It contains no secrets: no body, and no
// query, because the lock ID in ?ID= is a capability.
type RequestRecord struct {
	Method, Path string
	// Route is the pattern of the path, such as "/states/{name}", or "" if there is no such path.
	Route string
	// User and State are empty if the request was refused before they were known.
	User, State string
	Addr, Agent string
	Status      int
	// Sent is the size of the response body in bytes.
	Sent     int64
	Duration time.Duration
}

// Record wraps a handler, so that the function tell gets a [RequestRecord] after every request. If that function is
// nil, Record returns the handler unchanged.
func Record(next http.Handler, tell func(RequestRecord)) http.Handler {
	if tell == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start, n := time.Now(), &note{}
		r = r.WithContext(context.WithValue(r.Context(), noteKey{}, n))
		out := &recorder{ResponseWriter: w}
		defer func() { // Deferred, because a handler aborts the download of a damaged version with a panic.
			tell(RequestRecord{
				Method: r.Method, Path: r.URL.EscapedPath(), Route: routeOf(r.Pattern),
				User: n.user, State: n.state, Addr: r.RemoteAddr, Agent: r.UserAgent(),
				Status: cmp.Or(out.code, http.StatusOK), Sent: out.sent, Duration: time.Since(start),
			})
		}()
		next.ServeHTTP(out, r)
	})
}

// routeOf returns a pattern without its method.
func routeOf(pattern string) string {
	if i := strings.IndexByte(pattern, '/'); i >= 0 {
		return pattern[i:]
	}
	return ""
}

// note holds the user and the state that a handler has found for its request, for the [RequestRecord].
type note struct{ user, state string }

type noteKey struct{}

// Identify tells [Record] who sent a request, and which state it is about.
func Identify(r *http.Request, user, state string) {
	if n, ok := r.Context().Value(noteKey{}).(*note); ok {
		n.user, n.state = user, state
	}
}

// recorder remembers the status and size of the response.
type recorder struct {
	http.ResponseWriter
	code int
	sent int64
}

func (r *recorder) WriteHeader(status int) {
	if r.code == 0 && status >= 200 {
		r.code = status
	}
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(p []byte) (int, error) {
	n, err := r.ResponseWriter.Write(p)
	r.sent += int64(n)
	return n, err
}

// Unwrap lets http.ResponseController reach the underlying writer.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }
