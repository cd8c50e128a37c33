//go:build privileged

package torture

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/captf/captf-runner/runner/lock"
)

// store stores the state of a cell. Its methods look at it without going through the program under
// test or the proxy.
type store interface {
	// settings returns the flags that point the runner to it, through this URL.
	settings(url string) []string
	// request returns a match for the request that stands for a moment.
	request(moment) match
	// state returns the stored state, nil if there is none.
	state(t *testing.T) []byte
	// rescued returns the state in a place that a result names.
	rescued(t *testing.T, where string) []byte
	held(t *testing.T) lock.Lock
	// hold takes the lock like a run that had this ID and has died.
	hold(t *testing.T, id string)
	// document returns a document that a result names.
	document(t *testing.T, name, key string) []byte
}

// servers are shared by all cells.
type servers struct {
	statesrv string // its URL
}

// open creates a place for the cell's state, with a proxy in front of it.
func (s servers) open(t *testing.T, c cell) (store, *proxy) {
	sum := sha256.Sum256([]byte(t.Name()))
	name := "c-" + hex.EncodeToString(sum[:6])
	if c.backend == onHTTP {
		return openHTTP(t, s.statesrv, name), newProxy(t, forward(t, s.statesrv), false)
	}
	return openKube(t)
}

// forward returns a handler that passes requests on to a server.
func forward(t *testing.T, server string) *httputil.ReverseProxy {
	t.Helper()
	target, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	t.Cleanup(transport.CloseIdleConnections)
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: transport}
}

// deadHolder is the holder in the lock info of a run that has died.
const deadHolder = "runner@gone"

// method matches requests by their method alone.
func method(want string) match {
	return func(r *http.Request, _ []byte) bool { return r.Method == want }
}
