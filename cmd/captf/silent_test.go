package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

// A cluster that does not answer is one finding, and gets only one request: each further one may
// take another minute. A real API server only behaves like this while its etcd hangs, and other
// tests share that.
func TestDoctorOfASilentCluster(t *testing.T) {
	t.Parallel()
	secrets := schema.GroupResource{Resource: "secrets"}
	for name, test := range map[string]struct {
		answer *apierrors.StatusError
		want   []string
	}{
		"not in time": {apierrors.NewTimeoutError("no answer in the time allotted", 1), []string{"does not answer: ", "-> kubectl --server=", " cluster-info"}},
		"overloaded":  {apierrors.NewServiceUnavailable("not now"), []string{"does not answer: not now", " cluster-info"}},
		"retries":     {apierrors.NewServerTimeout(secrets, "list", 0), []string{"does not answer: ", " cluster-info"}},
		"a stranger":  {apierrors.NewUnauthorized("Unauthorized"), []string{"rejected your credentials: Unauthorized", " auth whoami"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var asked atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				asked.Add(1)
				status := test.answer.ErrStatus
				status.TypeMeta = metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(int(status.Code))
				_ = json.NewEncoder(w).Encode(status)
			}))
			defer server.Close()
			e := program{}.run(t, "doctor", "tm/worker-0", "-n", "n", "--server", server.URL)
			e.want(t, 1, append(test.want, "!!   cluster ")...)
			if n := strings.Count(e.out, "!!"); n != 1 || asked.Load() != 1 {
				t.Errorf("%d findings after %d requests, want one of each\n%s", n, asked.Load(), e.out)
			}
			advice := "(the cluster does not answer: "
			if apierrors.IsUnauthorized(test.answer) {
				advice = "(the cluster rejected your credentials: "
			}
			program{}.run(t, "lock", "show", "tm/worker-0", "-n", "n", "--server", server.URL).want(t, 1, advice)
		})
	}
}

// An untrusted certificate is not reported as a login problem.
func TestDoctorOfAnUntrustedCluster(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	e := program{}.run(t, "doctor", "tm/worker-0", "-n", "n", "--server", server.URL)
	e.want(t, 1, "!!   cluster does not answer: tls: failed to verify certificate", " cluster-info")
	if n := strings.Count(e.out, "!!"); n != 1 {
		t.Errorf("%d findings, want one\n%s", n, e.out)
	}
	program{}.run(t, "state", "ls", "-n", "n", "--server", server.URL).want(t, 1, "the server's certificate is not the cluster's")
}

// A server that has just restarted refuses everybody until it has loaded the roles.
func TestRefusalAfterAnOutageIsRepeated(t *testing.T) {
	t.Parallel()
	var asked atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch asked.Add(1) {
		case 1:
			panic(http.ErrAbortHandler)
		case 2:
			w.WriteHeader(http.StatusForbidden)
		default:
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	program{}.run(t, "lock", "show", "tm/worker-0", "-n", "n", "--server", server.URL).want(t, 1, "(the cluster does not answer: ")
}
