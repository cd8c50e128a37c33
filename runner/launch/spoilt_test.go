//go:build integration

package launch

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// spoiler simulates a fault between a client and its server. A real server has none on demand.
type spoiler func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error)

var spoilers = map[string]spoiler{
	// From a load balancer that cannot reach the server, or a server that does not serve the
	// resource yet.
	"page": func(r *http.Request, _ func() (*http.Response, error)) (*http.Response, error) {
		return answer(r, http.StatusNotFound, "404 page not found"), nil
	},
	// The server executes the request, but too late for the gateway.
	"late": func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error) {
		done, err := ask()
		if err != nil {
			return nil, err
		}
		return answer(r, http.StatusGatewayTimeout, "<html>"), done.Body.Close()
	},
	// The server executes the request, but only half of the response arrives.
	"cut": func(_ *http.Request, ask func() (*http.Response, error)) (*http.Response, error) {
		done, err := ask()
		if err != nil {
			return nil, err
		}
		body, err := io.ReadAll(done.Body)
		done.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body[:len(body)/2]), errReader{io.ErrUnexpectedEOF}))
		return done, err
	},
}

type errReader struct{ err error }

func (r errReader) Read([]byte) (int, error) { return 0, r.err }

func answer(r *http.Request, status int, body string) *http.Response {
	return &http.Response{
		StatusCode: status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Request: r,
		Header: http.Header{"Content-Type": {"text/plain"}}, Body: io.NopCloser(strings.NewReader(body)),
	}
}

// In the first round, each distinct request of an apply and a destroy fails the first time that it
// is made, in the second round the second time, and so on. The launcher carries on, and the result
// is always the same: a failed response is never taken to mean that something does not exist.
func TestEachAnswerIsSpoilt(t *testing.T) {
	namespace := kubetest.Shared(t).Namespace(t)
	for _, kind := range tools.Sample(t, slices.Sorted(maps.Keys(spoilers))) {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			for time := 1; spoilAt(t, namespace, kind, time) && !t.Failed(); time++ {
			}
		})
	}
}

// spoilAt applies and destroys an object, and spoils each request the nth time that it is made. It
// reports whether any request was made that often.
func spoilAt(t *testing.T, namespace, kind string, time int) (spoilt bool) {
	t.Helper()
	f := newFixture(t, kubetest.Shared(t).Clientset(), namespace, fmt.Sprintf("%s-%d", kind, time))
	f.leaveStaleLock()
	m, client := newMortal(t, 1<<20, false)
	times := map[string]int{}
	m.Spoil = func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error) {
		what := r.Method + " " + r.URL.String()
		if times[what]++; times[what] == time {
			spoilt = true
			return spoilers[kind](r, ask)
		}
		return ask()
	}
	l := &Launcher{Clients: NewClients(client, namespace)}
	f.lives(l, func(r Report) bool { return r.Decision.Action == Idle })
	f.wantOneRun(true, 1)
	f.object.desired = Desired{Op: naming.Destroy, InputsHash: "h2:1"}
	f.lives(l, func(r Report) bool { return r.Gone })
	f.wantDestroyed()
	if t.Failed() {
		t.Logf("in life %d of %s: %v", time, kind, m.Calls())
	}
	return spoilt
}

// lives runs passes until over returns true, and simulates the kubelet. Some passes may fail.
func (f *fixture) lives(l *Launcher, over func(Report) bool) {
	f.Helper()
	for range maxPasses {
		if r, err := l.Pass(f.Context(), f.object); err == nil && over(r) {
			return
		}
		f.endJobsWithoutPod()
	}
	f.Error("the passes come to no end")
}

// endJobsWithoutPod ends all unfinished Jobs, and leaves their results only in the ConfigMap.
func (f *fixture) endJobsWithoutPod() {
	f.Helper()
	runs := f.jobs()
	for _, r := range runs {
		if r.Finished {
			continue
		}
		left := &corev1.ConfigMap{Name: resultName(r.Name), Data: map[string]string{
			resultKey: strings.Replace(jobtest.Succeeded.Message, "apply", string(r.Op), 1),
		}}
		if _, err := f.client.CoreV1().ConfigMaps(f.object.id.Namespace).Create(f.Context(), left, metav1.CreateOptions{}); err != nil {
			f.Error(err)
		}
		if err := f.kubelet.Run(f.Context(), r.Name, jobtest.End{NoPod: true, Serial: 1 + len(runs)}); err != nil {
			f.Error(err)
		}
	}
}

// wantDestroyed checks that the cleanup left only the copies and the history.
func (f *fixture) wantDestroyed() {
	f.Helper()
	owner := naming.LabelOwnerName + "=" + f.object.id.Name
	if got := f.secrets(owner + ",!" + naming.LabelBackup + ",!" + history.Label); len(got) > 0 {
		f.Errorf("secrets are left: %v", got)
	}
	if got := f.leases(owner); len(got) > 0 {
		f.Errorf("leases are left: %v", got)
	}
	for _, r := range f.jobs() {
		if r.verdict() != Succeeded || r.Outcome.Untouched || r.Outcome.Source != SourceConfigMap {
			f.Errorf("job %s: %+v", r.Name, r.Outcome)
		}
	}
}
