//go:build integration

package launchcmd

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

// refusing answers the chosen requests of the commands with this status, until mend is called.
func (t *terminal) refusing(status int, chosen func(*http.Request) bool) (mend func()) {
	m, client, err := kubetest.NewMortal(kubetest.Shared(t).Config(), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	m.Spoil = func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error) {
		if !chosen(r) {
			return ask()
		}
		return &http.Response{StatusCode: status, Request: r, Body: io.NopCloser(strings.NewReader("refused"))}, nil
	}
	before := t.env.Connect
	t.env.Connect = func() (kubernetes.Interface, string, error) { return client, t.namespace, nil }
	return func() { t.env.Connect = before }
}

// matching chooses the requests with this method, and this text in their path.
func matching(method, text string) func(*http.Request) bool {
	return func(r *http.Request) bool { return r.Method == method && strings.Contains(r.URL.Path, text) }
}

// following chooses all requests after the nth that matches.
func following(n int32, method, text string) func(*http.Request) bool {
	var seen atomic.Int32
	return func(r *http.Request) bool {
		chosen := seen.Load() >= n
		if matching(method, text)(r) {
			seen.Add(1)
		}
		return chosen
	}
}

func TestOnlyAFailedRunExitsWithOne(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		op      string
		status  int
		refused func(*http.Request) bool
		end     jobtest.End
		code    int
		says    string
	}{
		"no permission":               {"apply", 403, matching("PATCH", "/jobs/"), jobtest.Succeeded, 0, "apply succeeded"},
		"no permission, failed run":   {"apply", 403, matching("PATCH", "/jobs/"), jobtest.Failed, 1, "apply: Failed"},
		"login expires in the run":    {"apply", 401, following(1, "POST", "/jobs"), jobtest.Succeeded, 3, "goes on"},
		"login expires after it":      {"apply", 401, following(2, "PATCH", "/jobs/"), jobtest.Succeeded, 3, "apply succeeded"}, // its UID, and then its outcome
		"the state cannot be removed": {"destroy", 403, matching("DELETE", "/secrets/tfstate"), jobtest.Succeeded, 3, "destroy succeeded"},
	} {
		t.Run(name, func(t *testing.T) {
			term := setUp(t)
			if err := term.kubelet.WriteState(t.Context(), 1, ""); err != nil {
				t.Fatal(err)
			}
			mend := term.refusing(tt.status, tt.refused)
			ended := term.begin(term.args(tt.op)...)
			job := term.end(tt.end)
			term.code(ended, tt.code)
			term.says(term.err, tt.says, "captf launch attach "+job)
			mend()
			term.must(int(tt.end.Code), "attach", job)
			if term.stateIsThere() != (tt.op == "apply") {
				t.Errorf("the state exists: %v", term.stateIsThere())
			}
		})
	}
}

// fillQuota leaves no room for another Secret.
func (t *terminal) fillQuota() {
	quotas := t.client.CoreV1().ResourceQuotas(t.namespace)
	one := corev1.ResourceList{corev1.ResourceSecrets: resource.MustParse("1")}
	meta := metav1.ObjectMeta{Name: "full"}
	quota, err := quotas.Create(t.Context(), &corev1.ResourceQuota{ObjectMeta: meta, Spec: corev1.ResourceQuotaSpec{Hard: one}}, metav1.CreateOptions{})
	if err == nil {
		quota.Status = corev1.ResourceQuotaStatus{Hard: one, Used: one} // no controller counts here
		_, err = quotas.UpdateStatus(t.Context(), quota, metav1.UpdateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.await("full quota", func() bool {
		_, err := t.client.CoreV1().Secrets(t.namespace).Create(t.Context(), &corev1.Secret{ObjectMeta: meta}, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota")
	})
}

func TestFullQuotaAfterAnApply(t *testing.T) {
	t.Parallel()
	for _, needsBackup := range []bool{false, true} {
		term := setUp(t)
		ended := term.begin(term.args("apply")...)
		term.end(jobtest.Succeeded)
		term.code(ended, 0)
		term.clear()

		ended = term.begin(term.args("apply")...)
		job := term.job()
		term.fillQuota()
		end := jobtest.Succeeded
		if needsBackup {
			end.Serial++
		}
		term.end(end)
		term.code(ended, 0)
		term.says(term.err, "apply succeeded")
		for _, text := range []string{"exceeded quota", "attach " + job} {
			if strings.Contains(term.err.String(), text) != needsBackup {
				t.Errorf("want %q only for a new backup (%v):\n%s", text, needsBackup, term.err)
			}
		}
	}
}

func TestOutputsAreReadAgain(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	var marks, reads atomic.Int32
	term.refusing(500, func(r *http.Request) bool {
		if matching("PATCH", "/jobs/")(r) {
			marks.Add(1) // the third one books the Job
		}
		return marks.Load() == 3 && matching("GET", "/secrets")(r) && reads.Add(1) == 1
	})
	ended := term.begin(term.args("apply")...)
	end := jobtest.Succeeded
	end.Outputs = `{"url":{"value":["a\u0026b", "\\u0026", 12345678901234567890],"type":"dynamic"}}`
	term.end(end)
	term.code(ended, 0)
	term.says(term.out, `url = ["a&b","\\u0026",12345678901234567890]`)
}
