// Package restart lets a client outlast the start of an API server. Until it has loaded the roles, that server answers
// 403 to every account. A client that has waited out the outage would take this for a missing right, and give up.
package restart

import (
	"net/http"
	"sync/atomic"
	"time"
)

// startSeconds is how long after a failed connection the server may still be starting.
const startSeconds = 20

// Outlast is a wrapper for rest.Config.Wrap. After a failed connection, it makes client-go repeat a refused request,
// which is safe because it was not carried out. That ends with the first request that succeeds, or after startSeconds.
func Outlast(next http.RoundTripper) http.RoundTripper { return &transport{next: next} }

type transport struct {
	next     http.RoundTripper
	failedAt atomic.Int64 // in Unix seconds
}

// WrappedRoundTripper lets client-go cancel a request.
func (t *transport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)
	switch {
	case req.Context().Err() != nil: // the caller has given up, which says nothing about the server
	case err != nil:
		t.failedAt.Store(time.Now().Unix())
	case resp.StatusCode < http.StatusBadRequest:
		t.failedAt.Store(0)
	case resp.StatusCode == http.StatusForbidden && time.Now().Unix() < t.failedAt.Load()+startSeconds:
		resp.StatusCode = http.StatusTooManyRequests
		resp.Header.Set("Retry-After", "2")
	}
	return resp, err
}
