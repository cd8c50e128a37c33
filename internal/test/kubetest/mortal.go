package kubetest

import (
	"errors"
	"net/http"
	"slices"
	"sync"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// ErrDead is the error of every request after the client has died.
var ErrDead = errors.New("this client is dead")

// Mortal is an HTTP transport that records a client's requests, and fails all of them after a given number. It
// simulates a process that dies between two requests, which a real server cannot arrange.
type Mortal struct {
	// Mute makes the client lose the response of its last request, which the server still executes.
	Mute bool
	// Before, if not nil, is called before each request.
	Before func(*http.Request)
	// Spoil, if not nil, handles each request. It may respond instead of the server, or call ask to send the request
	// and then change the response.
	Spoil func(r *http.Request, ask func() (*http.Response, error)) (*http.Response, error)

	next  http.RoundTripper
	mu    sync.Mutex
	lives int
	calls []string
}

// NewMortal returns a client and its transport. The parameter lives is the number of requests after which the client
// dies. Clients with equal configurations share their connections.
func NewMortal(config *rest.Config, lives int) (*Mortal, *kubernetes.Clientset, error) {
	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, nil, err
	}
	m := &Mortal{next: transport, lives: lives}
	client, err := kubernetes.NewForConfigAndClient(config, &http.Client{Transport: m})
	return m, client, err
}

// RoundTrip implements http.RoundTripper.
func (m *Mortal) RoundTrip(r *http.Request) (*http.Response, error) {
	m.mu.Lock()
	m.calls = append(m.calls, r.Method+" "+r.URL.Path)
	left := m.lives - len(m.calls)
	m.mu.Unlock()
	if m.Before != nil {
		m.Before(r)
	}
	if left < 0 {
		return nil, ErrDead
	}
	answer, err := m.ask(r)
	if left == 0 && m.Mute && err == nil {
		_ = answer.Body.Close()
		return nil, ErrDead
	}
	return answer, err
}

func (m *Mortal) ask(r *http.Request) (*http.Response, error) {
	ask := func() (*http.Response, error) { return m.next.RoundTrip(r) }
	if m.Spoil == nil {
		return ask()
	}
	return m.Spoil(r, ask)
}

// Dead reports whether the client has no requests left.
func (m *Mortal) Dead() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.calls) >= m.lives
}

// Calls returns the requests so far, as METHOD PATH.
func (m *Mortal) Calls() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.calls)
}
