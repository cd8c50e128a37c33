//go:build integration

package operations

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/runner/result"
)

// filteringProxy connects api.test with the server, and refuses every other host as Tinyproxy does.
func filteringProxy(server string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		in, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer in.Close()
		if !strings.HasPrefix(r.Host, "api.test:") {
			_, _ = io.WriteString(in, "HTTP/1.1 403 Filtered\r\nContent-Length: 0\r\n\r\n")
			return
		}
		out, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer out.Close()
		_, _ = io.WriteString(in, "HTTP/1.1 200 Connection established\r\n\r\n")
		go func() { _, _ = io.Copy(in, out) }()
		_, _ = io.Copy(out, in)
	}
}

func TestProxyIsBlamedOnlyForItsOwnRefusal(t *testing.T) {
	t.Parallel()
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		proxy := httptest.NewServer(filteringProxy(strings.TrimPrefix(k.Server.Config().Host, "https://")))
		defer proxy.Close()
		f.Env = append(f.Env, "HTTPS_PROXY="+proxy.URL)
		wantAdvice(t, f.Must(t, result.ExitFailed, "apply", "--providers", ""), "a proxy has refused")

		f.Env = append(f.Env, asInAPod)
		wantAdvice(t, f.Must(t, result.ExitFailed, "apply", "--backend-config", "host=https://other.test:6443"), "add other.test to NO_PROXY")
		o := f.Must(t, result.ExitFailed, "apply", "--backend-config", "host=https://api.test:6443") // the certificate is not for this name
		wantAdvice(t, o, "certificate of its server's CA")
		if strings.Contains(strings.ToLower(o.LastLine()), "proxy") {
			t.Errorf("the proxy works\n%s", o)
		}
	})
}
