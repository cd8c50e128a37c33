package kubetest

import (
	"sync"
	"testing"
)

// shared is the server that the tests of this process share.
var shared struct {
	allowed bool // TestMain has called [Run], which stops the server after the tests
	once    sync.Once
	server  *Server
	err     error
}

// Run runs the tests of a package, then stops the server if any of them called Shared:
//
//	func TestMain(m *testing.M) { os.Exit(kubetest.Run(m)) }
func Run(m *testing.M) int {
	shared.allowed = true
	code := m.Run()
	if shared.server != nil {
		shared.server.stop()
	}
	return code
}

// Shared returns the server shared by all tests of a package. The first call starts it.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	if !shared.allowed {
		tb.Fatal("a shared server needs a TestMain that calls kubetest.Run")
	}
	p := findPrograms(tb)
	shared.once.Do(func() { shared.server, shared.err = start(p) })
	if shared.err != nil {
		tb.Fatal(shared.err)
	}
	return shared.server
}
