package runner

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// apiServer keeps the objects of the namespace "ns" in memory. It lets a pod die or a rival write between two
// given requests, which a real server cannot do. e2e/cluster has the same runs in real pods.
type apiServer struct {
	url string
	// before is called ahead of each request, such as "GET pods/a". It may return a status to fail the request with.
	before func(request string) int
	// refusal is the message of such a failure, if not that of its status.
	refusal string

	mu       sync.Mutex
	objects  map[string]apiObject // by resource and name, such as pods/a
	requests []string
}

type apiObject struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              json.RawMessage   `json:"spec,omitempty"`
	Status            json.RawMessage   `json:"status,omitempty"`
	Data              map[string][]byte `json:"data,omitempty"`
}

func newAPIServer(t *testing.T) *apiServer {
	a := &apiServer{objects: map[string]apiObject{}, before: func(string) int { return 0 }}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	a.url = server.URL
	return a
}

func (a *apiServer) put(resource string, o apiObject) {
	key := resource + "/" + o.Name
	version, _ := strconv.Atoi(a.objects[key].ResourceVersion)
	o.ResourceVersion = strconv.Itoa(version + 1)
	a.objects[key] = o
}

// at calls do ahead of the nth request of this kind.
func (a *apiServer) at(n int, request string, do func()) {
	a.before = func(got string) int {
		if got == request {
			n--
		}
		if got == request && n == 0 {
			do()
		}
		return 0
	}
}

// fail answers each request of this kind with a status.
func (a *apiServer) fail(request string, status int) {
	a.before = func(got string) int { return map[string]int{request: status}[got] }
}

func (a *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	_, key, _ := strings.Cut(r.URL.Path, "/namespaces/ns/")
	a.requests = append(a.requests, r.Method+" "+key)
	status := a.before(r.Method + " " + key)
	if status == 0 {
		status = a.answer(w, r, key)
	}
	if status != 0 {
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(metav1.Status{
			TypeMeta: metav1.TypeMeta{Kind: "Status", APIVersion: "v1"}, Status: metav1.StatusFailure, Code: int32(status), Message: cmp.Or(a.refusal, http.StatusText(status)),
		})
	}
}

// answer returns the status of a request that fails, and otherwise 0.
func (a *apiServer) answer(w io.Writer, r *http.Request, key string) int {
	resource, name, _ := strings.Cut(key, "/")
	if r.Method == http.MethodGet && name == "" {
		return a.list(w, resource, r.URL.Query().Get("labelSelector"))
	}
	if r.Method == http.MethodDelete {
		defer delete(a.objects, key)
	} else if r.Method != http.MethodGet {
		var sent apiObject
		if json.NewDecoder(r.Body).Decode(&sent) != nil {
			return http.StatusBadRequest
		}
		key = resource + "/" + sent.Name
		if sent.ResourceVersion != a.objects[key].ResourceVersion {
			return http.StatusConflict
		}
		a.put(resource, sent)
	}
	found, exists := a.objects[key]
	if !exists {
		return http.StatusNotFound
	}
	_ = json.NewEncoder(w).Encode(found)
	return 0
}

func (a *apiServer) list(w io.Writer, resource, selector string) int {
	wanted, err := labels.Parse(selector)
	if err != nil {
		return http.StatusBadRequest
	}
	var list struct {
		Metadata metav1.ListMeta
		Items    []apiObject
	}
	list.Metadata.ResourceVersion = "1"
	for key, o := range a.objects {
		if strings.HasPrefix(key, resource+"/") && wanted.Matches(labels.Set(o.Labels)) {
			list.Items = append(list.Items, o)
		}
	}
	_ = json.NewEncoder(w).Encode(list)
	return 0
}
