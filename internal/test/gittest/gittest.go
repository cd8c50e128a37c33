// Package gittest serves repositories on loopback with the real git, over HTTPS and SSH.
package gittest

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

// Token is the password that [Repos.Handler] accepts, for any user. It has characters that need escaping in a URL and
// in a shell.
const Token = "t0k3n/with:odd@chars'$x"

// Repos is a directory of repositories, whose default branch is main.
type Repos struct {
	t   *testing.T
	dir string
}

// New returns an empty [Repos] in a temporary directory.
func New(t *testing.T) Repos { return Repos{t, t.TempDir()} }

// Git runs a command in a repository, which it creates if needed, and returns what that prints.
func (r Repos) Git(repo string, args ...string) string {
	r.t.Helper()
	dir := filepath.Join(r.dir, repo)
	if os.Mkdir(dir, 0o700) == nil {
		r.Git(repo, "init", "--initial-branch=main", "--template=")
	}
	cmd := exec.Command("git", append([]string{"-C", dir, "-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...)
	cmd.Env = environ()
	out, err := cmd.CombinedOutput()
	if err != nil {
		r.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func environ() []string { return []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"} }

// Commit commits files, and returns the commit.
func (r Repos) Commit(repo string, files map[string]string) string {
	r.t.Helper()
	for name, text := range files {
		blob := filepath.Join(r.t.TempDir(), "blob")
		filetest.Put(r.t, blob, text)
		r.Git(repo, "update-index", "--add", "--cacheinfo", "100644,"+r.Git(repo, "hash-object", "-w", blob)+","+name)
	}
	r.Git(repo, "commit", "--allow-empty", "--message=change")
	return r.Git(repo, "rev-parse", "HEAD")
}

// Submodule adds a submodule to a repository, in the directory sub, and returns the new commit. It replaces any earlier
// submodule.
func (r Repos) Submodule(repo, url, commit string) string {
	r.t.Helper()
	r.Git(repo, "update-index", "--add", "--cacheinfo", "160000,"+commit+",sub")
	return r.Commit(repo, map[string]string{".gitmodules": "[submodule \"sub\"]\npath = sub\nurl = " + url + "\n"})
}

// Handler serves the repositories over HTTP to clients whose password is [Token].
func (r Repos) Handler() http.Handler {
	backend := &cgi.Handler{
		Path:   filepath.Join(r.Git(".", "--exec-path"), "git-http-backend"),
		Env:    append(environ(), "GIT_PROJECT_ROOT="+r.dir, "GIT_HTTP_EXPORT_ALL=1"),
		Stderr: io.Discard,
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if _, password, _ := req.BasicAuth(); password != Token {
			w.Header().Set("WWW-Authenticate", `Basic realm="git"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		backend.ServeHTTP(w, req)
	})
}

// HTTPS starts a TLS server for h, and returns its URL. trust is an environment variable, as NAME=VALUE, that makes git
// trust this server and every other one that HTTPS starts.
func HTTPS(t *testing.T, h http.Handler) (url, trust string) {
	server := httptest.NewTLSServer(h)
	t.Cleanup(server.Close)
	path := filepath.Join(t.TempDir(), "ca.pem")
	filetest.Put(t, path, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return server.URL, "GIT_SSL_CAINFO=" + path
}
