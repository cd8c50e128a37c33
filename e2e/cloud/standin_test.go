//go:build matrix

package cloud

import (
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// standIn is as much of a REST cloud as its real provider needs to create, read and delete an object.
// Until settle is called, every create stays in progress, and one whose name has "throttled" is refused.
type standIn struct {
	mu        sync.Mutex
	objects   map[string]document // by path
	settled   bool
	throttled int
	written   []string // the method and path of each request that is no read
}

type document map[string]json.RawMessage

func (d document) set(key, value string) { d[key], _ = json.Marshal(value) }

func (s *standIn) settle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settled = true
}

func (s *standIn) hasThrottled() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.throttled > 0
}

func (s *standIn) writes() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.written)
}

// names returns those of the objects that exist.
func (s *standIn) names() (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at := range s.objects {
		all = append(all, path.Base(at))
	}
	slices.Sort(all)
	return all
}

// copyAs gives a stranger an object like the only one that exists, under this name.
func (s *standIn) copyAs(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.Collect(maps.Keys(s.objects))[0]
	text, _ := json.Marshal(s.objects[at])
	var object document
	_ = json.Unmarshal([]byte(strings.ReplaceAll(string(text), path.Base(at), name)), &object)
	s.objects[strings.ReplaceAll(at, path.Base(at), name)] = object
}

// create stores an object, or answers why not.
func (s *standIn) create(w http.ResponseWriter, at string, object document) bool {
	switch {
	case !s.settled && strings.Contains(at, "throttled"):
		s.throttled++
		w.WriteHeader(http.StatusServiceUnavailable)
		return false
	case s.objects[at] != nil:
		w.WriteHeader(http.StatusConflict)
		return false
	}
	s.objects[at] = object
	return true
}

func (s *standIn) read(w http.ResponseWriter, at string) {
	if s.objects[at] == nil {
		w.WriteHeader(http.StatusNotFound)
		fmt.Fprint(w, `{"error": {"code": 404, "message": "not found"}}`)
		return
	}
	_ = json.NewEncoder(w).Encode(s.objects[at])
}

// serving returns a handler that calls serve with the request's JSON, one request at a time.
func (s *standIn) serving(serve func(http.ResponseWriter, *http.Request, document)) http.Handler {
	s.objects = map[string]document{}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var sent document
		body, _ := io.ReadAll(r.Body)
		_ = json.Unmarshal(body, &sent) // not every request has JSON
		w.Header().Set("Content-Type", "application/json")
		s.mu.Lock()
		defer s.mu.Unlock()
		if r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/token") {
			s.written = append(s.written, r.Method+" "+r.URL.Path)
		}
		serve(w, r, sent)
	})
}

// onlyLoopback returns the variables that give a provider a proxy which refuses every other host.
func onlyLoopback(t *testing.T) []string {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	t.Cleanup(proxy.Close)
	return []string{"HTTP_PROXY=" + proxy.URL, "HTTPS_PROXY=" + proxy.URL, "GCE_METADATA_HOST=" + proxy.Listener.Addr().String()}
}

// startCompute starts a stand-in for Google's Compute Engine, and returns the variables that lead to it.
func startCompute(t *testing.T) (*standIn, []string) {
	s := &standIn{}
	server := httptest.NewServer(s.serving(s.compute))
	t.Cleanup(server.Close)
	return s, append(onlyLoopback(t),
		"GOOGLE_COMPUTE_CUSTOM_ENDPOINT="+server.URL+"/compute/v1/", "GOOGLE_PROJECT=shop", "GOOGLE_OAUTH_ACCESS_TOKEN="+planted+"-token")
}

func (s *standIn) compute(w http.ResponseWriter, r *http.Request, sent document) {
	const links = "https://www.googleapis.com"
	operation := func(kind, target string) {
		status := map[bool]string{false: "RUNNING", true: "DONE"}[s.settled]
		fmt.Fprintf(w, `{"kind": "compute#operation", "name": "op-1", "operationType": %q, "targetLink": %q, "status": %q}`, kind, links+target, status)
	}
	switch at := r.URL.Path; {
	case strings.Contains(at, "/operations/"):
		operation("wait", at)
	case r.Method == http.MethodPost:
		at += "/" + strings.Trim(string(sent["name"]), `"`)
		sent.set("selfLink", links+at)
		if s.create(w, at, sent) {
			operation("insert", at)
		}
	case r.Method == http.MethodDelete:
		delete(s.objects, at)
		operation("delete", at)
	default:
		s.read(w, at)
	}
}

// startResourceManager starts a stand-in for Azure, and returns the variables that lead to it.
func startResourceManager(t *testing.T) (*standIn, []string) {
	const id = "00000000-0000-0000-0000-000000000001"
	s := &standIn{}
	server := httptest.NewTLSServer(s.serving(s.resourceManager))
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "ca.pem")
	harness.Overwrite(t, authority, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	return s, append(onlyLoopback(t),
		"SSL_CERT_FILE="+authority, "ARM_METADATA_HOSTNAME="+server.Listener.Addr().String(), "ARM_USE_CLI=false", "ARM_USE_MSI=false",
		"ARM_SUBSCRIPTION_ID="+id, "ARM_TENANT_ID="+id, "ARM_CLIENT_ID="+id, "ARM_CLIENT_SECRET="+planted+"-client",
		"ARM_RESOURCE_PROVIDER_REGISTRATIONS=none", "ARM_PROVIDER_ENHANCED_VALIDATION=false")
}

func (s *standIn) resourceManager(w http.ResponseWriter, r *http.Request, sent document) {
	self := "https://" + r.Host
	switch at := r.URL.Path; {
	case at == "/metadata/endpoints":
		fmt.Fprintf(w, `{"name": "StandIn", "resourceManager": %[1]q, "microsoftGraphResourceId": %[1]q, "suffixes": {"storage": "storage.test", "keyVaultDns": "vault.test"},
			"authentication": {"loginEndpoint": %[1]q, "audiences": [%[1]q], "tenant": "common", "identityProvider": "AAD"}}`, self)
	case strings.HasSuffix(at, "/token"):
		claims := base64.RawURLEncoding.EncodeToString([]byte(`{"oid": "1", "tid": "1", "appid": "1"}`))
		fmt.Fprintf(w, `{"access_token": "e30.%s.e30", "token_type": "Bearer", "expires_in": 3600}`, claims)
	case at == "/operation":
		w.Header().Set("Retry-After", "1")
		fmt.Fprintf(w, `{"status": %q}`, map[bool]string{false: "InProgress", true: "Succeeded"}[s.settled])
	case r.Method == http.MethodPut:
		sent.set("id", at)
		sent.set("name", path.Base(at))
		if s.create(w, at, sent) {
			w.Header().Set("Azure-AsyncOperation", self+"/operation")
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusCreated)
			s.read(w, at)
		}
	case r.Method == http.MethodDelete:
		delete(s.objects, at)
		w.Header().Set("Azure-AsyncOperation", self+"/operation")
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusAccepted)
	default:
		s.setProvisioningState(s.objects[at])
		s.read(w, at)
	}
}

func (s *standIn) setProvisioningState(object document) {
	var properties document
	if err := json.Unmarshal(object["properties"], &properties); err != nil {
		return
	}
	properties.set("provisioningState", map[bool]string{false: "Updating", true: "Succeeded"}[s.settled])
	object["properties"], _ = json.Marshal(properties)
}
