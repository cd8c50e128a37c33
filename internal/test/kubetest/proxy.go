package kubetest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
)

// Forward returns a proxy that passes requests on to the API server, each with its client's token. A test can put a
// handler in front of it to make some requests fail.
func (s *Server) Forward(tb testing.TB) *httputil.ReverseProxy {
	tb.Helper()
	config := s.Config()
	target, err := url.Parse(config.Host)
	if err != nil {
		tb.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(config.CAData)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	tb.Cleanup(transport.CloseIdleConnections)
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			readAhead(r.Out)
		},
		Transport: transport, FlushInterval: -1, // flush at once, so that watches work
	}
}

// readAhead keeps the body of a request in memory. An HTTP/1 server closes that body when the answer begins. On a busy
// machine the proxy may not have seen its end by then, and would break off the answer.
func readAhead(r *http.Request) {
	if r.Body == nil {
		return
	}
	if body, err := io.ReadAll(r.Body); err == nil { // a body that was cut off fails again when the proxy reads it
		r.Body = io.NopCloser(bytes.NewReader(body))
	}
}

// Redirect copies a kubeconfig for use with another URL, whose server has this certificate. TLS is
// necessary: without it, a client sends no token.
func Redirect(tb testing.TB, kubeconfig, url string, certificate *x509.Certificate) (path string) {
	tb.Helper()
	config, err := clientcmd.LoadFromFile(kubeconfig)
	if err != nil {
		tb.Fatal(err)
	}
	for _, cluster := range config.Clusters {
		cluster.Server = url
		cluster.CertificateAuthorityData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw})
	}
	return writeKubeconfig(tb, config)
}
