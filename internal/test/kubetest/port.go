package kubetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"testing"
)

// reservations keeps the sockets of [reserve] from the garbage collector, which would close them.
var reservations struct {
	sync.Mutex
	sockets []net.PacketConn
}

// freePort returns a loopback port that nobody listens on, and that no other test gets while this process runs. It is
// below the range of ports that the kernel uses for outgoing connections, so it is still free when the API server
// restarts after an outage.
func freePort() (int, error) {
	const low, high, tries = 20000, 32000, 100
	var errs []error
	for range tries {
		port := low + rand.IntN(high-low)
		err := reserve(port)
		if err == nil {
			return port, nil
		}
		errs = append(errs, err)
	}
	return 0, fmt.Errorf("no free port in %d tries: %w", tries, errors.Join(errs...))
}

// reserve claims a free TCP port by binding the UDP port of the same number. That keeps the tests of all packages away
// from it while its server is starting or stopped.
func reserve(port int) error {
	socket, err := net.ListenPacket("udp", loopback(port))
	if err != nil {
		return err
	}
	reservations.Lock()
	defer reservations.Unlock()
	reservations.sockets = append(reservations.sockets, socket)

	// Block forks while the listener is open. A forked child would inherit it for a moment, and a test that waits for
	// the port would take that for its server.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	listener, err := net.Listen("tcp", loopback(port))
	if err != nil {
		return err
	}
	return listener.Close()
}

func loopback(port int) string { return fmt.Sprintf("127.0.0.1:%d", port) }

// FreeAddress returns the address of a free loopback port, for a server that a test starts.
func FreeAddress(t testing.TB) string {
	t.Helper()
	port, err := freePort()
	if err != nil {
		t.Fatal(err)
	}
	return loopback(port)
}
