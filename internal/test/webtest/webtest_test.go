package webtest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"testing"
)

// The other server closes at the one moment at which that breaks a request: the connection is idle, and the response has
// not been handed over.
func TestRequestSurvivesTheEndOfAnotherServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	defer server.Close()
	for attempt := range 2 {
		other := httptest.NewServer(nil)
		var isReused bool
		ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{
			GotConn:     func(c httptrace.GotConnInfo) { isReused = c.Reused },
			PutIdleConn: func(error) { other.Close() },
		})
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, server.URL, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if isReused != (attempt > 0) {
			t.Errorf("request %d has reused its connection: %t", attempt, isReused)
		}
	}
}
