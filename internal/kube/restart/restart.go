// Package restart lets a client outlast the start of an API server. Until it has loaded the roles, that server answers
// 403 to every account. A client that has waited out the outage would take this for a missing right, and give up.
package restart

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"time"
)

// startSeconds is how long after a request without an answer the server may still be starting.
const startSeconds = 20

// Outlast is a wrapper for rest.Config.Wrap. After a request without an answer, it turns a 403 into a 429 with
// Retry-After, which client-go repeats. That is safe, because a refused request was not carried out. It ends with the
// first answer that shows a granted right, or after startSeconds.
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
	case errors.Is(req.Context().Err(), context.Canceled): // unlike a missed deadline, this says nothing about the server
	case err != nil:
		t.failedAt.Store(time.Now().Unix())
	case resp.StatusCode < http.StatusBadRequest, resp.StatusCode == http.StatusNotFound:
		t.failedAt.Store(0)
	case resp.StatusCode == http.StatusForbidden && time.Now().Unix() < t.failedAt.Load()+startSeconds:
		resp.StatusCode = http.StatusTooManyRequests
		resp.Header.Set("Retry-After", "2")
	}
	return resp, err
}
