// Package restart lets a client outlast the start of an API server. Until it has loaded the roles, that server answers
// 403 to every account. A client that has waited out the outage would take this for a missing right, and give up.
package restart

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

// startSeconds is how long after the first sign of a restart the server may still be starting.
const startSeconds = 20

// Outlast is a wrapper for rest.Config.Wrap. After a request without an answer, or if the server says that it is not
// ready, it turns a 403 into a 429 with Retry-After, which client-go repeats. That is safe, because a refused request was
// not carried out. It ends with the first answer that shows a granted right, or after startSeconds.
func Outlast(next http.RoundTripper) http.RoundTripper { return &transport{next: next} }

type transport struct {
	next     http.RoundTripper
	failedAt atomic.Int64 // in Unix seconds
}

// WrappedRoundTripper lets client-go cancel a request.
func (t *transport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)
	// A starting server holds connections until it can answer, so no request need have failed.
	if err == nil && resp.StatusCode == http.StatusForbidden && t.failedAt.Load() == 0 && t.isStarting(req) {
		t.failedAt.Store(time.Now().Unix())
	}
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

// isStarting asks the server that has refused a request whether it is ready. Every account may ask that, so a starting
// server either refuses this too, or lists the checks that it has yet to pass. Both answers name the path.
func (t *transport) isStarting(refused *http.Request) bool {
	const path = "/readyz"
	ask := refused.Clone(refused.Context()) // with its login
	prefix, _, _ := strings.Cut(strings.Replace(ask.URL.Path, "/apis/", "/api/", 1), "/api/")
	ask.URL.Path, ask.URL.RawPath, ask.URL.RawQuery = prefix+path, "", ""
	ask.Method, ask.Body, ask.GetBody, ask.ContentLength = http.MethodGet, nil, nil, 0
	resp, err := t.next.RoundTrip(ask)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
	isNotReady := resp.StatusCode == http.StatusForbidden || resp.StatusCode == http.StatusInternalServerError
	return isNotReady && bytes.Contains(answer, []byte(path[1:]))
}
