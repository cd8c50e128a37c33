//go:build matrix

package cloud

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// adminSecret is the password of PostgreSQL's superuser, and Vault's root token.
const adminSecret = planted + "-admin"

// services is a real PostgreSQL and a real Vault on loopback. Several sites may share them.
type services struct{ postgres, vault string } // their addresses

func startServices(t *testing.T) services {
	t.Helper()
	if testing.Short() {
		t.Skip("only make full and make torture install PostgreSQL and Vault")
	}
	s := services{postgres: kubetest.FreeAddress(t), vault: kubetest.FreeAddress(t)}
	vault := exec.Command(tools.Bin(t, "vault"), "server", "-dev", "-dev-no-store-token", "-dev-root-token-id="+adminSecret, "-dev-listen-address="+s.vault)
	vault.Env = []string{"HOME=" + t.TempDir()}
	serve(t, vault, s.vault)
	serve(t, newPostgres(t, s.postgres), s.postgres)
	harness.Until(t, "both servers are ready", func() bool {
		_, hasMount := s.askVault(t, adminSecret, http.MethodGet, "secret/config", "")
		return hasMount && s.logsIn(t, "admin", adminSecret)
	})
	return s
}

func serve(t *testing.T, cmd *exec.Cmd, address string) {
	t.Helper()
	server := child.Serve(t, cmd, address)
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGINT) // after SIGKILL, PostgreSQL would leave its shared memory
		<-server.Gone
	})
}

// newPostgres makes an empty database cluster, and returns the command of its server. PostgreSQL refuses to run as
// root, so root runs it as nobody.
func newPostgres(t *testing.T, address string) *exec.Cmd {
	t.Helper()
	dir, err := os.MkdirTemp("", "postgres") // only its owner can enter the parent of t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	var user *syscall.Credential
	if os.Geteuid() == 0 {
		const nobody = 65534
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
		if err := os.Chown(dir, nobody, nobody); err != nil {
			t.Fatal(err)
		}
	}
	command := func(name string, args ...string) *exec.Cmd {
		program, err := filepath.EvalSymlinks(tools.Bin(t, name)) // the checkout may be closed to that user
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(program, args...)
		cmd.Dir = dir
		cmd.Env = []string{"PGDATA=" + dir + "/data"}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: user}
		return cmd
	}
	if err := os.WriteFile(dir+"/password", []byte(adminSecret), 0o644); err != nil {
		t.Fatal(err)
	}
	mustRun(t, command("initdb", "--username=admin", "--pwfile=password", "--auth=scram-sha-256", "--encoding=UTF8", "--no-sync"))
	host, port, _ := net.SplitHostPort(address)
	return command("postgres", "-h", host, "-p", port, "-k", "", "-F", "-N", "500")
}

func mustRun(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

func (s services) psql(t *testing.T, role, password, statement string) (answer string, err error) {
	host, port, _ := net.SplitHostPort(s.postgres)
	cmd := exec.Command(tools.Bin(t, "psql"), "-XwAt", "-h", host, "-p", port, "-U", role, "-d", "postgres", "-c", statement)
	cmd.Env = []string{"PGPASSWORD=" + password}
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// query asks PostgreSQL as its superuser.
func (s services) query(t *testing.T, statement string) string {
	t.Helper()
	answer, err := s.psql(t, "admin", adminSecret, statement)
	if err != nil {
		t.Fatalf("%s: %v\n%s", statement, err, answer)
	}
	return answer
}

func (s services) logsIn(t *testing.T, role, password string) bool {
	_, err := s.psql(t, role, password, "SELECT 1")
	return err == nil
}

// vaultData has the fields of all answers that the tests read.
type vaultData struct {
	ID          string
	Keys        []string
	DisplayName string `json:"display_name"`
	Policy      string
	Data        map[string]string
}

func (s services) askVault(t *testing.T, token, method, path, body string) (data vaultData, ok bool) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+s.vault+"/v1/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Vault-Token", token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var answer struct{ Data vaultData }
	_ = json.NewDecoder(response.Body).Decode(&answer) // not every answer has a body
	return answer.Data, response.StatusCode < http.StatusMultipleChoices
}

func (s services) isToken(t *testing.T, token string) bool {
	_, ok := s.askVault(t, token, http.MethodGet, "auth/token/lookup-self", "")
	return ok
}

// accessors returns those of the live tokens with this display name. An accessor is the ID of a vault_token.
func (s services) accessors(t *testing.T, name string) (found []string) {
	all, _ := s.askVault(t, adminSecret, "LIST", "auth/token/accessors", "")
	for _, accessor := range all.Keys {
		token, _ := s.askVault(t, adminSecret, http.MethodPost, "auth/token/lookup-accessor", `{"accessor": "`+accessor+`"}`)
		if token.DisplayName == "token-"+name {
			found = append(found, accessor)
		}
	}
	return found
}

// serviceSite is a site whose root manages objects in the services. Their names start with var.name.
type serviceSite struct {
	*site
	services
	name string
	// onWrite is called with each statement and each request that changes something, before its answer is passed on.
	onWrite atomic.Pointer[func(write string)]
}

const serviceProviders = `
variable "name" { type = string }
provider "vault" { skip_child_token = true }
provider "postgresql" { sslmode = "disable" }
`

func (all services) use(t *testing.T, inner *site) *serviceSite {
	s := &serviceSite{site: inner, services: all, name: "s" + strings.ToLower(rand.Text()[:8])}
	s.onWrite.Store(new(func(string) {}))
	s.Mirror = tools.Services(t)
	s.Write(t, "providers.tf", serviceProviders)
	s.Write(t, "terraform.tfvars.json", `{"name": "`+s.name+`"}`)
	host, port, _ := net.SplitHostPort(s.proxyPostgres(t))
	s.Env = append(s.Env, "PGHOST="+host, "PGPORT="+port, "PGUSER=admin", "PGPASSWORD="+adminSecret, "VAULT_ADDR="+s.proxyVault(t), "VAULT_TOKEN="+adminSecret)
	s.Env = slices.Concat(s.Env, onlyLoopback(t), harness.Thrifty)
	return s
}

// hold keeps back the answers to the writes that contain a text, until release is called.
func (s *serviceSite) hold(t *testing.T, text string) (isHeld func() bool, release func()) {
	var held atomic.Bool
	holding, release := context.WithCancel(t.Context())
	s.onWrite.Store(new(func(write string) {
		if strings.Contains(write, text) {
			held.Store(true)
			<-holding.Done()
		}
	}))
	return held.Load, release
}

func (s *serviceSite) proxyVault(t *testing.T) string {
	vault := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.vault})
	vault.ModifyResponse = func(answer *http.Response) error {
		r := answer.Request
		if r.Method != http.MethodGet && !strings.Contains(r.URL.Path, "/lookup") {
			(*s.onWrite.Load())(r.Method + " " + r.URL.Path)
		}
		return nil
	}
	vault.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) } // the provider is dead
	proxy := httptest.NewServer(vault)
	t.Cleanup(proxy.Close)
	return proxy.URL
}

func (s *serviceSite) proxyPostgres(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go s.relay(client)
		}
	}()
	return listener.Addr().String()
}

var writingStatement = regexp.MustCompile(`(CREATE|ALTER|DROP|GRANT|REVOKE) [A-Z][^\x00]*`)

// relay passes one connection on to PostgreSQL, until either side ends it.
func (s *serviceSite) relay(client net.Conn) {
	defer client.Close()
	server, err := net.Dial("tcp", s.postgres)
	if err != nil {
		return
	}
	var sent atomic.Pointer[[]byte] // a client waits for each answer
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, tap{client, func(request []byte) { sent.Store(new(bytes.Clone(request))) }})
	}()
	_, _ = io.Copy(client, tap{server, func([]byte) {
		request := sent.Swap(nil)
		if request != nil && writingStatement.Match(*request) {
			(*s.onWrite.Load())(string(writingStatement.Find(*request)))
		}
	}})
}

// tap shows what is read to a function, before the reader gets it.
type tap struct {
	from io.Reader
	see  func([]byte)
}

func (t tap) Read(p []byte) (int, error) {
	n, err := t.from.Read(p)
	if n > 0 {
		t.see(p[:n])
	}
	return n, err
}

// deadCredentials returns the names of the credentials that do not log in. The output passwords has them by role, and
// the output tokens by the name of the secret that Vault keeps a copy in.
func (s *serviceSite) deadCredentials(t *testing.T) (dead []string) {
	t.Helper()
	var state struct {
		Outputs struct {
			Passwords, Tokens struct{ Value map[string]string }
		}
	}
	if err := json.Unmarshal(s.kube.State(t), &state); err != nil {
		t.Fatal(err)
	}
	if len(state.Outputs.Passwords.Value)+len(state.Outputs.Tokens.Value) == 0 {
		return []string{"the outputs"}
	}
	for role, password := range state.Outputs.Passwords.Value {
		if !s.logsIn(t, s.name+"_"+role, password) {
			dead = append(dead, "role "+role)
		}
	}
	for name, token := range state.Outputs.Tokens.Value {
		if !s.isToken(t, token) {
			dead = append(dead, "token "+name)
		}
		stored, _ := s.askVault(t, adminSecret, http.MethodGet, "secret/data/"+s.name+"/"+name, "")
		if !s.isToken(t, stored.Data["token"]) {
			dead = append(dead, "stored token "+name)
		}
	}
	return dead
}
