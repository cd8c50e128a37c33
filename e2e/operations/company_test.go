//go:build integration

package operations

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// asInAPod makes the runner take itself for a pod. It still reaches the API server by its kubeconfig.
const asInAPod = "KUBERNETES_SERVICE_HOST=127.0.0.1"

func wantAdvice(t *testing.T, o harness.Outcome, advice string) {
	t.Helper()
	last := o.LastLine()
	if !strings.Contains(last, advice) || strings.Contains(last, "try again") || strings.Contains(last, "correct the module") {
		t.Errorf("want only the advice %q\n%s", advice, o)
	}
}

// lateSidecar forwards connections to a server, after it has turned away the first ten.
func lateSidecar(t *testing.T, server string) (address string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	serve := func(in net.Conn, ready bool) {
		defer in.Close()
		if !ready { // client-go would repeat a request by itself if the connection were only closed
			_, _ = io.WriteString(in, "not ready\n")
			_, _ = io.Copy(io.Discard, in)
			return
		}
		out, err := net.Dial("tcp", server)
		if err != nil {
			return
		}
		defer out.Close()
		go func() { _, _ = io.Copy(in, out) }()
		_, _ = io.Copy(out, in)
	}
	go func() {
		for n := 0; ; n++ {
			in, err := listener.Accept()
			if err != nil {
				return
			}
			go serve(in, n >= 10)
		}
	}()
	return listener.Addr().String()
}

func TestPodWaitsForItsNetwork(t *testing.T) {
	t.Parallel()
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		server := strings.TrimPrefix(k.Server.Config().Host, "https://")
		f.Must(t, result.ExitRetry, "apply", "--backend-config", "host=https://"+lateSidecar(t, server))
		f.Env = append(f.Env, asInAPod)
		f.Must(t, 0, "apply", "--backend-config", "host=https://"+lateSidecar(t, server))
		if k.State(t) == nil {
			t.Error("there is no state")
		}
	})
}

func TestRefusingProxyIsNamed(t *testing.T) {
	t.Parallel()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer proxy.Close()
	harness.OnKubernetes(t, func(t *testing.T, f *harness.Fixture, _ *harness.Kubernetes) {
		// Go never uses a proxy for loopback, so these servers have names, which only the proxy gets to see.
		f.Env = append(f.Env, "HTTPS_PROXY="+proxy.URL)
		wantAdvice(t, f.Must(t, result.ExitFailed, "apply", "--providers", ""), "a proxy has refused")
		for _, env := range [][]string{f.Env, slices.Concat(f.Env, []string{asInAPod})} {
			f.Env = env
			wantAdvice(t, f.Must(t, result.ExitFailed, "apply", "--backend-config", "host=https://api.test:6443"), "add api.test to NO_PROXY")
		}
	})
}

func TestAdviceOfInitFitsTheCause(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewHTTP)
		for _, flags := range [][]string{nil, {"--provider-version", "example.test/captf/probe=0.1.0"}} {
			o := f.Must(t, 0, "refresh", flags...)
			if strings.Contains(o.Stdout, "version control") || strings.Contains(o.Stdout, "commit them") {
				t.Errorf("the root has no lock file to commit\n%s", o)
			}
		}
		f.Write(t, ".terraform.lock.hcl", "provider \"example.test/captf/probe\" {\n  version = \"0.1.0\"\n}\n")
		if o := f.Must(t, 0, "refresh"); !strings.Contains(o.Stdout, "commit them") {
			t.Errorf("the root's own lock file lacks its checksums\n%s", o)
		}

		untrusting := slices.Clone(f.Env)
		useRegistry(t, f, http.StatusNotFound)
		f.Env = untrusting
		wantAdvice(t, f.Must(t, result.ExitFailed, "apply", "--providers", ""), "SSL_CERT_FILE")

		// From 1.13 on, OpenTofu takes that setting in a .tf file for Terraform's, and ignores it.
		f.Write(t, "main.tf", "")
		f.Write(t, map[string]string{"terraform": "versions.tf", "tofu": "versions.tofu"}[runtime.Name], `terraform { required_version = ">= 99.0" }`)
		wantAdvice(t, f.Must(t, result.ExitFailed, "apply"), "does not meet required_version")
	})
}
