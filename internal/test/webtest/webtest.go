// Package webtest takes a test binary's plain HTTP requests off the default transport. Import it for that effect
// wherever a test starts an httptest server. A test in cmd checks that none is missing.
//
// Whenever such a server closes, it closes the idle connections of the default transport. A connection is idle just
// before it hands over a response without a body, so a request of a parallel test could fail with "transport connection
// broken". Clients of the tests' own would not be enough, because the code under test falls back on that transport too,
// as client-go and statesrv's client do.
package webtest

import "net/http"

func init() {
	shared := http.DefaultTransport.(*http.Transport)
	shared.RegisterProtocol("http", shared.Clone())
}
