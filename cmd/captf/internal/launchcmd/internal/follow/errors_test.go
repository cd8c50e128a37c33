package follow

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/captf/captf-runner/internal/kube/viaproxy"
	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

func TestWaitingCuresNeitherACertificateNorAProxysRule(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	if _, err := http.Get(server.URL); err == nil || Transient(err) {
		t.Errorf("an unknown CA is transient: %v", err)
	}
	for status, want := range map[int]bool{http.StatusForbidden: false, http.StatusBadGateway: true} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(proxy.Close)
		via := func(*http.Request) (*url.URL, error) { return url.Parse(proxy.URL) }
		client := http.Client{Transport: viaproxy.Explain(via)(&http.Transport{Proxy: via})}
		if _, err := client.Get(server.URL); err == nil || Transient(err) != want {
			t.Errorf("%d: %v: want transient to be %t", status, err, want)
		}
	}
}
