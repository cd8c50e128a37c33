package location

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// lateServer gives no answer to the first request, and fails the others. It sends garbage, because the client itself
// would try again after a mere hang-up.
func lateServer(t *testing.T, requests *atomic.Int32) *fakeapi.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) > 1 {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		connection, _, _ := http.NewResponseController(w).Hijack()
		defer connection.Close()
		_, _ = io.WriteString(connection, "garbage\r\n\r\n")
	}))
	t.Cleanup(server.Close)
	return &fakeapi.Server{URL: server.URL}
}

func TestOnlyAPodWaitsForAnAnswerOfTheAPIServer(t *testing.T) {
	for name, row := range map[string]struct {
		change   func(*run)
		requests int32
		want     result.Reason
	}{
		"in a pod":      {change: func(r *run) { r.run.InPod = true }, requests: 2},
		"under docker":  {change: func(r *run) { r.UnderDocker = true }, requests: 1, want: result.ReasonBackend},
		"outside a pod": {change: func(*run) {}},
		"a dry run":     {change: func(r *run) { r.run.InPod, r.run.DryRun = true, true }},
	} {
		var requests atomic.Int32
		r := runOn(t, lateServer(t, &requests))
		row.change(r)
		must(t, r.ReadFlags(workdir.At(r.top)))
		err := r.AwaitNetwork(t.Context())
		hasWaited := strings.Contains(r.log.String(), "waiting for the pod's network")
		if failure.ReasonOf(err) != row.want || requests.Load() != row.requests || hasWaited != (row.requests > 1) {
			t.Errorf("%s: %v, after %d requests\n%s", name, err, requests.Load(), r.log)
		}
	}
}

func TestStopEndsTheWaitForTheNetwork(t *testing.T) {
	r := newRun(t)
	r.run.InPod = true
	r.Before = func(string) int {
		r.steps.Stop.Request(errors.New("evicted"))
		panic(http.ErrAbortHandler) // hangs up without an answer
	}
	must(t, r.ReadFlags(workdir.At(r.top)))
	err := r.AwaitNetwork(t.Context())
	if f, failed := errors.AsType[*failure.Error](err); !failed || f.Kind != result.KindInterrupted {
		t.Errorf("the wait ends with %v", err)
	}
}

func TestRequestThatAStopHasPreventedIsNoAnswer(t *testing.T) {
	r := newRun(t)
	r.run.InPod = true
	must(t, r.ReadFlags(workdir.At(r.top)))
	stopped, cancel := r.steps.Stop.Context(t.Context())
	defer cancel()
	r.steps.Stop.Request(errors.New("evicted"))
	<-stopped.Done() // so that no request is sent
	err := r.AwaitNetwork(stopped)
	if f, failed := errors.AsType[*failure.Error](err); !failed || f.Kind != result.KindInterrupted {
		t.Errorf("the wait ends with %v", err)
	}
}
