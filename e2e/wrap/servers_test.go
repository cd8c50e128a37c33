//go:build privileged

package wrap

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/child"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/pki"
	"github.com/captf/captf-runner/internal/test/tools"
)

// remote is a site with [twoFiles], whose state is on a server of its own, on loopback.
type remote struct {
	*site
	begin   string            // the start of each script, up to its init
	address string            // of PostgreSQL
	remove  func(name string) // deletes an object or an item, or breaks a blob's lease, as a person would
	fault   atomic.Pointer[fault]
}

// fault may answer a request in the server's place, and reports whether it has. It gets the method, the URL, DynamoDB's
// action and the body as one text.
type fault func(w http.ResponseWriter, request string) bool

func newRemote(t *testing.T, runtime tools.Runtime, start func(*remote)) *remote {
	r := &remote{site: newSite(t, runtime, scriptRepo("s3", twoFiles)), begin: "cd app\n$TF init -no-color -input=false >/dev/null\n"}
	r.flags = withoutQuestions
	start(r)
	return r
}

func (r *remote) declare(kind string, settings ...string) {
	r.repo["app/backend.tf"] = fmt.Sprintf("terraform {\nbackend %q {\n%s\n}\n}\n", kind, strings.Join(settings, "\n"))
}

// front returns an unstarted server that plays the site's fault, and passes all other requests on.
func (r *remote) front(next http.Handler) *httptest.Server {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		req.Body = io.NopCloser(bytes.NewReader(body))
		if f := r.fault.Load(); f == nil || !(*f)(w, fmt.Sprintf("%s %s %s %s", req.Method, req.URL, req.Header.Get("X-Amz-Target"), body)) {
			next.ServeHTTP(w, req)
		}
	}))
	r.Cleanup(server.Close)
	return server
}

// serve is [remote.front] for plain HTTP, and returns the URL.
func (r *remote) serve(next http.Handler) string {
	server := r.front(next)
	server.Start()
	return server.URL
}

// intercept gives the next requests that match a pattern, at most this many, to answer and not to the server.
func (r *remote) intercept(pattern string, most int32, answer func(http.ResponseWriter)) {
	var seen atomic.Int32
	matches := regexp.MustCompile("(?s)" + pattern).MatchString
	r.fault.Store(new(fault(func(w http.ResponseWriter, request string) bool {
		if !matches(request) || seen.Add(1) > most {
			return false
		}
		answer(w)
		return true
	})))
}

func proxyTo(address string) http.Handler {
	return httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
}

func (r *remote) freePort() string {
	_, port, _ := net.SplitHostPort(kubetest.FreeAddress(r))
	return port
}

// daemon starts a server that ends with the test, and returns its address once it listens.
func (r *remote) daemon(port string, command ...string) (address string) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir, cmd.Env = r.dir, []string{"HOME=" + r.dir, "AWS_EC2_METADATA_DISABLED=true", "AZURITE_ACCOUNTS=states:" + azureKey}
	child.Serve(r, cmd, "127.0.0.1:"+port)
	return "127.0.0.1:" + port
}

func (r *remote) until(what string, holds func() bool) {
	r.Helper()
	for deadline := time.Now().Add(2 * time.Minute); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.Fatalf("never saw %s", what)
		}
	}
}

// call makes a request that has to succeed. A header has the form name:value.
func (r *remote) call(method, url, body string, headers ...string) string {
	r.Helper()
	req, err := http.NewRequestWithContext(r.Context(), method, url, strings.NewReader(body))
	r.check(err)
	for _, header := range headers {
		name, value, _ := strings.Cut(header, ":")
		req.Header.Set(name, value)
	}
	res, err := http.DefaultClient.Do(req)
	r.check(err)
	defer res.Body.Close()
	answer, _ := io.ReadAll(res.Body)
	if res.StatusCode >= 300 {
		r.Fatalf("%s %s: %s\n%s", method, url, res.Status, answer)
	}
	return string(answer)
}

func onDynamoDB(r *remote) {
	port := r.freePort()
	moto := r.serve(proxyTo(r.daemon(port, tools.Bin(r, "moto_server"), "-H", "127.0.0.1", "-p", port)))
	table := func(action, fields string) {
		r.call("POST", moto, `{"TableName": "locks", `+fields+"}", "X-Amz-Target:DynamoDB_20120810."+action, "Content-Type:application/x-amz-json-1.0",
			"Authorization:AWS4-HMAC-SHA256 Credential=made-up/20200101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0")
	}
	r.call("PUT", moto+"/states", "")
	table("CreateTable", `"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "LockID", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "LockID", "AttributeType": "S"}]`)
	r.remove = func(id string) { table("DeleteItem", `"Key": {"LockID": {"S": "`+id+`"}}`) }
	r.env = append(r.env, "AWS_ENDPOINT_URL="+moto, "AWS_ENDPOINT_URL_S3="+moto)
	r.declare("s3", `key = "app"`, fmt.Sprintf("endpoints = { s3 = %q, dynamodb = %[1]q }", moto),
		regexp.MustCompile(`use_lockfile.*`).ReplaceAllString(s3Settings, `dynamodb_table = "locks"`))
}

// onS3 keeps the site's own bucket, with a lock file.
func onS3(r *remote) {
	for i, pair := range r.env {
		if address, ok := strings.CutPrefix(pair, "AWS_ENDPOINT_URL_S3=http://"); ok {
			r.env[i] = "AWS_ENDPOINT_URL_S3=" + r.serve(proxyTo(address))
		}
	}
}

const azureSecret = "made up for Azurite"

var azureKey = base64.StdEncoding.EncodeToString([]byte(azureSecret))

// onAzure puts TLS in front of Azurite, because the backend always calls https://ACCOUNT.blob.SUFFIX.
func onAzure(r *remote) {
	const host = "states.blob.localhost"
	port, mux := r.freePort(), http.NewServeMux()
	azurite := r.daemon(port, tools.Bin(r, "node"), tools.Bin(r, "azurite-blob"), "--blobHost", "127.0.0.1", "--blobPort", port,
		"--inMemoryPersistence", "--disableTelemetry", "--skipApiVersionCheck", "--silent")
	mux.Handle("/", proxyTo(azurite))
	mux.HandleFunc("/metadata/endpoints", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"name": "StandIn", "resourceManager": %[1]q, "microsoftGraphResourceId": %[1]q, "suffixes": {"storage": %[2]q, "keyVaultDns": %[2]q},
			"authentication": {"loginEndpoint": %[1]q, "audiences": [%[1]q], "tenant": "common", "identityProvider": "AAD"}}`,
			"https://"+req.Host, strings.Replace(req.Host, "127.0.0.1", "localhost", 1))
	})
	authority, err := pki.New("azure")
	r.check(err)
	cert, key, err := authority.Issue(pki.Serving("azure", host))
	r.check(err)
	pair, err := tls.X509KeyPair(cert, key)
	r.check(err)
	server := r.front(mux)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()

	put := func(path, query string, headers ...string) {
		headers = append(headers, "x-ms-date:"+time.Now().UTC().Format(http.TimeFormat), "x-ms-version:2021-08-06")
		slices.Sort(headers)
		mac := hmac.New(sha256.New, []byte(azureSecret))
		fmt.Fprintf(mac, "PUT%s%s\n/states%s\n%s", strings.Repeat("\n", 12), strings.Join(headers, "\n"), path, strings.Replace(query, "=", ":", 1))
		r.call("PUT", "http://"+azurite+path+"?"+query, "", append(headers, "Authorization:SharedKey states:"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))...)
	}
	put("/states/all", "restype=container")
	r.remove = func(blob string) { put("/states/all/"+blob, "comp=lease", "x-ms-lease-action:break") }
	r.write(r.path("ca.pem"), string(authority.PEM()))
	r.write(r.path("hosts"), "127.0.0.1 localhost "+host+"\n")
	r.begin = "mount --bind " + r.path("hosts") + " /etc/hosts\n" + r.begin // a pod has mounts of its own
	r.env = append(r.env, "SSL_CERT_FILE="+r.path("ca.pem"), "ARM_ACCESS_KEY="+azureKey)
	r.declare("azurerm", `storage_account_name = "states"`, `container_name = "all"`, `key = "app"`, "use_cli = false", "use_msi = false",
		fmt.Sprintf("metadata_host = %q", server.Listener.Addr()))
}

func onPostgreSQL(r *remote) {
	asNobody := func(program string, args ...string) []string { // it refuses root
		return append([]string{"unshare", "--user", "--map-user=65534", tools.Bin(r, program), "-D", r.path("pg")}, args...)
	}
	initdb, port := asNobody("initdb", "-U", "tester", "-A", "trust", "--no-sync", "--no-locale"), r.freePort()
	if out, err := exec.Command(initdb[0], initdb[1:]...).CombinedOutput(); err != nil {
		r.Fatalf("initdb: %v\n%s", err, out)
	}
	r.address = r.daemon(port, asNobody("postgres", "-h", "127.0.0.1", "-p", port, "-k", "", "-F")...)
	r.until("PostgreSQL", func() bool { return r.sql("SELECT 1") == "1" })
	r.env = append(r.env, "PG_CONN_STR="+database(r.address))
	r.declare("pg")
}

func database(address string) string {
	return "postgres://tester@" + address + "/postgres?sslmode=disable"
}

// sql returns the rows or the error of a query.
func (r *remote) sql(query string) string {
	out, _ := exec.Command(tools.Bin(r, "psql"), "-XAtc", query, database(r.address)).CombinedOutput()
	return strings.TrimSpace(string(out))
}

func onConsul(r *remote) {
	gossip, err := net.Listen("tcp", "127.0.0.1:0") // Consul needs this port for UDP too, by which freePort reserves one
	r.check(err)
	gossip.Close()
	port := r.freePort()
	address := r.daemon(port, tools.Bin(r, "consul"), "agent", "-dev", "-bind=127.0.0.1", "-client=127.0.0.1", "-node=test", "-hcl=disable_update_check=true",
		fmt.Sprintf("-hcl=ports{http=%s server=%s serf_lan=%d serf_wan=-1 dns=-1 grpc=-1}", port, r.freePort(), gossip.Addr().(*net.TCPAddr).Port))
	r.until("Consul", func() bool {
		return strings.Contains(r.call("GET", "http://"+address+"/v1/health/node/test", ""), "passing")
	})
	r.declare("consul", `path = "app"`, fmt.Sprintf("address = %q", address))
}

// inTurn lets a stand-in answer one request at a time.
func inTurn(handle http.HandlerFunc) http.HandlerFunc {
	var mu sync.Mutex
	return func(w http.ResponseWriter, req *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		handle(w, req)
	}
}

func googleError(code int) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.WriteHeader(code)
		fmt.Fprintf(w, `{"error": {"code": %d, "message": "refused"}}`, code)
	}
}

// onGCS starts a stand-in for Cloud Storage, with only the workspace default. A lock's ID is its object's generation.
func onGCS(r *remote) {
	content, generation, last := map[string][]byte{}, map[string]int{}, 1000
	api := r.serve(inTurn(func(w http.ResponseWriter, req *http.Request) {
		object := struct{ Name string }{req.URL.Path[strings.LastIndex(req.URL.Path, "/")+1:]}
		var parts [2][]byte // of an upload: the metadata and the content
		if req.Method == "POST" {
			_, params, _ := mime.ParseMediaType(req.Header.Get("Content-Type"))
			reader := multipart.NewReader(req.Body, params["boundary"])
			for i := range parts {
				if part, err := reader.NextPart(); err == nil {
					parts[i], _ = io.ReadAll(part)
				}
			}
			_ = json.Unmarshal(parts[0], &object)
		}
		switch name, wanted := object.Name, req.FormValue("ifGenerationMatch"); {
		case name == "o":
			fmt.Fprint(w, "{}")
		case req.Method != "POST" && generation[name] == 0:
			googleError(http.StatusNotFound)(w)
		case wanted != "" && wanted != strconv.Itoa(generation[name]):
			googleError(http.StatusPreconditionFailed)(w)
		case req.Method == "DELETE":
			delete(generation, name)
		case req.URL.Path == "/states/"+name:
			_, _ = w.Write(content[name])
		case req.Method == "POST":
			last++
			content[name], generation[name] = parts[1], last
			fallthrough
		default:
			fmt.Fprintf(w, `{"name": %q, "bucket": "states", "generation": "%d"}`, name, generation[name])
		}
	})) + "/storage/v1/"
	r.remove = func(name string) { r.call("DELETE", api+"b/states/o/"+name, "") }
	// Google's client would otherwise look for a metadata server.
	r.env = append(r.env, "GCE_METADATA_HOST="+strings.TrimPrefix(r.serve(http.NotFoundHandler()), "http://"))
	r.declare("gcs", `bucket = "states"`, `access_token = "made-up"`, fmt.Sprintf("storage_custom_endpoint = %q", api))
}

// onGitLab starts a stand-in for GitLab, which keeps of a lock only its ID, its time and the account.
func onGitLab(r *remote) {
	const states = "/api/v4/projects/1/terraform/state"
	var state []byte
	var id, since string
	serials := map[int]bool{}
	address := r.serve(inTurn(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		var sent struct {
			ID, Operation, Info, Who, Version, Created, Path string
			Serial                                           int `json:"serial,omitempty"`
		}
		_ = json.Unmarshal(body, &sent)
		switch route := req.Method + " " + strings.TrimPrefix(req.URL.Path, states); {
		case route == "POST /app/lock":
			if id == "" {
				id, since = sent.ID, time.Now().UTC().Format(time.RFC3339Nano)
			} else {
				w.WriteHeader(http.StatusConflict)
			}
			sent.ID, sent.Who, sent.Created = id, "deployer", since
			_ = json.NewEncoder(w).Encode(sent)
		case route == "DELETE /app/lock" && (sent.ID == "" || sent.ID == id):
			id = ""
		case route == "GET /app" && state != nil:
			_, _ = w.Write(state)
		case req.Method == "GET":
			w.WriteHeader(http.StatusNotFound)
		case route != "POST /app" || req.FormValue("ID") != id:
			w.WriteHeader(http.StatusConflict)
		case serials[sent.Serial]:
			w.WriteHeader(http.StatusUnprocessableEntity)
		default:
			state, serials[sent.Serial] = body, true
		}
	})) + states + "/app"
	r.env = append(r.env, "TF_HTTP_ADDRESS="+address, "TF_HTTP_LOCK_ADDRESS="+address+"/lock", "TF_HTTP_UNLOCK_ADDRESS="+address+"/lock",
		"TF_HTTP_LOCK_METHOD=POST", "TF_HTTP_UNLOCK_METHOD=DELETE")
	r.declare("http")
}
