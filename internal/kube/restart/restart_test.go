package restart_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/kube/restart"
)

const (
	down    = 0 // the connection is refused
	hangs   = 1 // until the request's deadline, as when packets are dropped
	stopped = 2 // the caller cancels the request before an answer
	loading = 3 // it refuses every request, also the question whether it is ready
	ok      = http.StatusOK
	refused = http.StatusForbidden
)

// cancelKey finds the function that cancels a request, in that request's context.
type cancelKey struct{}

// script is a server that gives these answers in turn, and repeats the last.
type script []int

// server plays a script. last is its last answer.
type server struct {
	script
	last int
}

func (s *server) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/readyz" {
		code := map[bool]int{true: refused, false: ok}[s.last == loading]
		return &http.Response{StatusCode: code, Body: io.NopCloser(strings.NewReader(r.URL.Path))}, nil
	}
	code := s.script[0]
	if s.last = code; len(s.script) > 1 {
		s.script = s.script[1:]
	}
	switch code {
	case loading:
		code = refused
	case down:
		return nil, syscall.ECONNREFUSED
	case stopped:
		r.Context().Value(cancelKey{}).(context.CancelFunc)()
		return nil, context.Canceled
	case hangs:
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	status := fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","status":"Failure","code":%d}`, code)
	return &http.Response{StatusCode: code, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(status))}, nil
}

func TestRefusalIsRepeatedOnlyAfterAnOutage(t *testing.T) {
	for name, tt := range map[string]struct {
		before, answers script // to the earlier requests, and to the tries of the last
		isRefused       bool
		takes           time.Duration
	}{
		"a server that has restarted":       {script{down}, script{refused, refused, ok}, false, 4 * time.Second},
		"one that first rejects the token":  {script{down, http.StatusUnauthorized}, script{refused, ok}, false, 2 * time.Second},
		"a missing right after an outage":   {script{down}, script{refused}, true, 20 * time.Second},
		"one that has held the connection":  {nil, script{loading, refused, ok}, false, 4 * time.Second},
		"one that never gets ready":         {nil, script{loading}, true, 20 * time.Second},
		"a missing right":                   {nil, script{refused, ok}, true, 0},
		"a missing right once it is back":   {script{down, ok}, script{refused, ok}, true, 0},
		"a missing right after a cancelled": {script{stopped}, script{refused, ok}, true, 0},
		"one that did not answer in time":   {script{hangs}, script{refused, ok}, false, 2 * time.Second},
		"a full quota once it is back":      {script{down, http.StatusNotFound}, script{refused, ok}, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				post := poster(t, slices.Concat(tt.before, tt.answers))
				for range tt.before {
					_ = post() // the script decides how it ends
				}
				began := time.Now()
				err := post()
				if took := time.Since(began); took != tt.takes || (err != nil) != tt.isRefused || apierrors.IsForbidden(err) != tt.isRefused {
					t.Errorf("got %v after %v; want a refusal: %t, after %v", err, took, tt.isRefused, tt.takes)
				}
			})
		})
	}
}

func TestLastingRefusalDelaysOnlyOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		post := poster(t, script{down, refused})
		_, _ = post(), post() // the second takes the whole time of a start
		began := time.Now()
		if err := post(); !apierrors.IsForbidden(err) || time.Since(began) > 0 {
			t.Errorf("got %v after %v, want a refusal at once", err, time.Since(began))
		}
	})
}

// poster returns a function that sends a write to the server, through client-go and the wrapper.
func poster(t *testing.T, answers script) func() error {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, schema.GroupVersion{Version: "v1"})
	config := &rest.Config{Host: "127.0.0.1", Transport: &server{script: answers}, WrapTransport: restart.Outlast, QPS: -1}
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	client, err := rest.UnversionedRESTClientFor(config)
	if err != nil {
		t.Fatal(err)
	}
	return func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		return client.Post().AbsPath("/api/v1/secrets").Body([]byte("{}")).Do(context.WithValue(ctx, cancelKey{}, cancel)).Error()
	}
}
