package gittest

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

// Key is an SSH key pair.
type Key struct {
	Private string // the private key in PEM, as in a key file
	signer  ssh.Signer
}

// NewKey generates an Ed25519 key pair.
func NewKey(t *testing.T) Key {
	_, private, err := ed25519.GenerateKey(nil)
	block, errBlock := ssh.MarshalPrivateKey(private, "")
	signer, errSigner := ssh.NewSignerFromKey(private)
	if err := errors.Join(err, errBlock, errSigner); err != nil {
		t.Fatal(err)
	}
	return Key{string(pem.EncodeToMemory(block)), signer}
}

// KnownAs returns the line of a known_hosts file that gives this key to an address.
func (k Key) KnownAs(address string) string {
	return knownhosts.Line([]string{address}, k.signer.PublicKey())
}

// SSH starts an SSH server for the repositories on 127.0.0.1, and returns its address. host is the server's key, and
// user the only key that may log in.
func (r Repos) SSH(host, user Key) string { return r.SSHOn("127.0.0.1", host, user) }

// SSHOn is like [Repos.SSH], but listens on ip, another address of this machine.
func (r Repos) SSHOn(ip string, host, user Key) string {
	config := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		if !bytes.Equal(key.Marshal(), user.signer.PublicKey().Marshal()) {
			return nil, errors.New("unknown key")
		}
		return nil, nil
	}}
	config.AddHostKey(host.signer)
	listener, err := net.Listen("tcp", net.JoinHostPort(ip, "0"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go r.connection(conn, config)
		}
	}()
	return listener.Addr().String()
}

func (r Repos) connection(conn net.Conn, config *ssh.ServerConfig) {
	defer conn.Close()
	_, channels, requests, err := ssh.NewServerConn(conn, config)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for offered := range channels {
		if channel, requests, err := offered.Accept(); err == nil {
			r.session(channel, requests)
		}
	}
}

// session runs git upload-pack for one SSH session. Like many an sshd, it ignores the client's environment variables,
// so git falls back to its original protocol.
func (r Repos) session(channel ssh.Channel, requests <-chan *ssh.Request) {
	defer channel.Close()
	for request := range requests {
		var asked struct{ Command string }
		runs := request.Type == "exec" && ssh.Unmarshal(request.Payload, &asked) == nil
		if _ = request.Reply(runs, nil); !runs {
			continue
		}
		repo := strings.Trim(strings.TrimPrefix(asked.Command, "git-upload-pack "), "'")
		cmd := exec.Command("git", "upload-pack", filepath.Join(r.dir, filepath.Base(repo)))
		cmd.Env, cmd.Stdout, cmd.Stderr = environ(), channel, channel.Stderr()
		// Use a pipe, because with cmd.Stdin set, Run would wait until the client closes its input.
		if in, err := cmd.StdinPipe(); err == nil {
			go func() { _, _ = io.Copy(in, channel); _ = in.Close() }()
		}
		_ = cmd.Run() // the client gets the exit code
		_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Code uint32 }{uint32(cmd.ProcessState.ExitCode())}))
		return
	}
}
