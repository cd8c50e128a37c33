package runner

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/result"
)

func TestSecondPodGoesByHandoverOfFirst(t *testing.T) {
	const goesOn = result.ExitFailed // at its next request, which is forbidden
	t.Chdir(filetest.Tree(t, map[string]string{"m/main.tf": ""}))
	for name, row := range map[string]struct {
		status          int
		owner, handover string
		want            int
	}{
		"a provisioner":            {http.StatusOK, "uid", `{"provisioners":"a.b"}`, result.ExitPerson},
		"write-only arguments":     {http.StatusOK, "uid", `{"writeOnly":"a.b, a.c"}`, result.ExitPerson},
		"an action":                {http.StatusOK, "uid", `{"provisioners":"action.a.b","actions":"action.a.b"}`, result.ExitPerson},
		"no hazard":                {http.StatusOK, "uid", `{"commit":"c0ffee"}`, goesOn},
		"--replace":                {http.StatusOK, "uid", `{}`, result.ExitPerson},
		"--replace in a first pod": {http.StatusOK, "other", `{}`, goesOn},
		"of another Job":           {http.StatusOK, "other", `{"provisioners":"a.b"}`, goesOn},
		"damaged":                  {http.StatusOK, "uid", `{`, result.ExitRetry},
		"no answer":                {http.StatusInternalServerError, "uid", `{}`, result.ExitRetry},
	} {
		var askedMore atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet || !strings.HasSuffix(r.URL.Path, "/job-handover") {
				askedMore.Store(true)
				w.WriteHeader(http.StatusForbidden)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(row.status)
			fmt.Fprintf(w, `{"kind":"Secret","apiVersion":"v1","metadata":{"name":"job-handover","ownerReferences":[{"uid":%q}]},"data":{"handover.json":%q}}`,
				row.owner, base64.StdEncoding.EncodeToString([]byte(row.handover)))
		}))
		o := rootOptions("m", "work")
		o.Backend, o.BackendConfig = "kubernetes", []string{"secret_suffix=s", "namespace=n", "host=" + server.URL}
		o.KeepHandover, o.JobName, o.JobUID = true, "job", "uid"
		if strings.HasPrefix(name, "--replace") {
			o.Scope.Replace = []string{"a.b"}
		}
		res, err := Run(t.Context(), o, Host{})
		server.Close()
		if res.ExitCode() != row.want || askedMore.Load() != (row.want == goesOn) {
			t.Errorf("%s: exit %d, further requests %t: %v", name, res.ExitCode(), askedMore.Load(), err)
		}
	}
}
