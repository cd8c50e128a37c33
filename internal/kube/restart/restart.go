// Package restart lets a client outlast the start of an API server. Until it has loaded the roles, that server answers
// 403 to every account. A client that has waited out the outage would take this for a missing right, and give up.
package restart

import (
	"net/http"
	"sync/atomic"
)

// Outlast is a wrapper for rest.Config.Wrap. From a failed connection until the next request that succeeds, it makes
// client-go repeat a refused request, which is safe because it was not carried out. client-go does so ten times, and
// then returns the server's own error.
func Outlast(next http.RoundTripper) http.RoundTripper { return &transport{next: next} }

type transport struct {
	next    http.RoundTripper
	wasDown atomic.Bool
}

// WrappedRoundTripper lets client-go cancel a request.
func (t *transport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)
	switch {
	case req.Context().Err() != nil: // the caller has given up, which says nothing about the server
	case err != nil:
		t.wasDown.Store(true)
	case resp.StatusCode < http.StatusBadRequest:
		t.wasDown.Store(false)
	case resp.StatusCode == http.StatusForbidden && t.wasDown.Load():
		resp.StatusCode = http.StatusTooManyRequests
		resp.Header.Set("Retry-After", "2")
	}
	return resp, err
}
