package statesrv

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/http"

	"github.com/captf/captf-runner/internal/files/textfile"
)

// Identity is an authenticated user.
type Identity struct {
	Name string
	// May reports whether the user may read a state, or, if write is true, write, lock and unlock
	// it. nil allows everything.
	May func(state string, write bool) bool
}

// Allows reports whether the user may read a state, or, if write is true, change it.
func (i Identity) Allows(state string, write bool) bool { return i.May == nil || i.May(state, write) }

// forbid returns the refusal (403) for something that the user may not do.
func (i Identity) forbid(state string, write bool) *Refusal {
	if write && i.Allows(state, false) {
		return forbidden("user %q may read state %s, but neither lock nor change it", i.Name, state)
	}
	return forbidden("user %q has no right to state %s", i.Name, state)
}

var (
	// ErrNoCredentials means that the request has no credentials. The response is 401.
	ErrNoCredentials = errors.New("credentials are needed: basic auth")
	// ErrBadCredentials means that the credentials are wrong. The response is 403.
	ErrBadCredentials = errors.New("user or password is wrong")
)

// Authenticator finds out who sent a request. It returns an error that wraps [ErrNoCredentials] or
// [ErrBadCredentials]; any other error is a fault (503).
type Authenticator interface {
	Authenticate(r *http.Request) (Identity, error)
}

// Anyone is the Authenticator of a server without authentication.
type Anyone struct{}

// Authenticate implements Authenticator.
func (Anyone) Authenticate(*http.Request) (Identity, error) { return Identity{}, nil }

// OneUser is an Authenticator for one user and password. It compares in constant time.
type OneUser struct {
	name string
	sums [2][sha256.Size]byte
}

// passwordSum returns the SHA-256 of a password without a byte order mark or a line ending. The server or the client
// may have read the password from a file, such as a mounted Secret, which adds these.
func passwordSum(password string) [sha256.Size]byte {
	return sha256.Sum256([]byte(textfile.TrimLine(password)))
}

// NewOneUser returns an Authenticator that knows only this user.
func NewOneUser(name, password string) OneUser {
	return OneUser{name, [2][sha256.Size]byte{sha256.Sum256([]byte(name)), passwordSum(password)}}
}

// Authenticate implements Authenticator.
func (u OneUser) Authenticate(r *http.Request) (Identity, error) {
	name, password, ok := r.BasicAuth()
	if !ok {
		return Identity{}, ErrNoCredentials
	}
	n, p := sha256.Sum256([]byte(name)), passwordSum(password)
	if subtle.ConstantTimeCompare(n[:], u.sums[0][:])&subtle.ConstantTimeCompare(p[:], u.sums[1][:]) != 1 {
		return Identity{}, ErrBadCredentials
	}
	return Identity{Name: u.name}, nil
}
