// Package fakeapi is a Kubernetes API server in memory, for unit tests. It lets a test kill a pod, or make a competing
// write, between two given requests, which a real server does not allow. A fake may differ from the real thing, so the
// tests in e2e repeat the same runs on a real server.
package fakeapi

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
)

// Server keeps the objects of the namespace "ns". A test uses its fields and methods between requests, or in Before.
type Server struct {
	URL string
	// Before is called ahead of each request, such as "GET pods/a". It may return a status to fail the request with.
	Before func(request string) int
	// Refusal is the message of a failure that Before has asked for. If it is empty, the message is the status text.
	Refusal string
	// LoseAnswer names a request, such as "GET pods/a". The next such request is carried out, but answered with a
	// timeout.
	LoseAnswer string

	Objects  map[string]Object // by resource and name, such as pods/a
	Requests []string

	mu      sync.Mutex
	version int
}

// Object is a pod, a Lease or a Secret.
type Object struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              json.RawMessage   `json:"spec,omitempty"`
	Status            json.RawMessage   `json:"status,omitempty"`
	Data              map[string][]byte `json:"data,omitempty"`
}

// New starts a server on loopback, which ends with the test.
func New(tb testing.TB) *Server {
	s := &Server{Objects: map[string]Object{}, Before: func(string) int { return 0 }}
	server := httptest.NewServer(s)
	tb.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Put stores a new version of an object.
func (s *Server) Put(resource string, o Object) {
	s.version++
	o.ResourceVersion = strconv.Itoa(s.version)
	s.Objects[resource+"/"+o.Name] = o
}

// Has reports whether there is an object, such as pods/a.
func (s *Server) Has(key string) bool { return s.Objects[key].Name != "" }

// At calls the function do just before the server gets the given request, such as "GET pods/a", for the nth time. It
// replaces Before.
func (s *Server) At(n int, request string, do func()) {
	s.Before = func(got string) int {
		if got != request {
			return 0
		}
		if n--; n == 0 {
			do()
		}
		return 0
	}
}

// Fail answers each request that equals request, such as "GET pods/a", with this HTTP status. It replaces Before.
func (s *Server) Fail(request string, status int) {
	s.Before = func(got string) int { return map[string]int{request: status}[got] }
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, key, _ := strings.Cut(r.URL.Path, "/namespaces/ns/")
	request := r.Method + " " + key
	s.Requests = append(s.Requests, request)
	var body []byte
	code, message := s.Before(request), s.Refusal
	if code == 0 {
		body, code = s.answer(r, key)
		message = ""
	}
	if request == s.LoseAnswer {
		s.LoseAnswer, code = "", http.StatusGatewayTimeout
	}
	w.Header().Set("Content-Type", "application/json")
	if code != 0 {
		status := metav1.Status{Kind: "Status", APIVersion: "v1", Status: metav1.StatusFailure, Code: int32(code), Message: cmp.Or(message, http.StatusText(code))}
		if code == http.StatusConflict && r.Method == http.MethodPost {
			status.Reason = metav1.StatusReasonAlreadyExists
		}
		body, _ = json.Marshal(status)
		w.WriteHeader(code)
	}
	_, _ = w.Write(body)
}

// answer carries out a request. It returns the response's body and 0, or the HTTP status of a failure.
func (s *Server) answer(r *http.Request, key string) (body []byte, status int) {
	resource, name, _ := strings.Cut(key, "/")
	if r.Method == http.MethodGet && name == "" {
		return s.list(resource, r.URL.Query().Get("labelSelector"))
	}
	var sent struct {
		Object
		Preconditions struct{ ResourceVersion string } // only a DELETE sends these
	}
	if r.Method != http.MethodGet && json.NewDecoder(r.Body).Decode(&sent) != nil {
		return nil, http.StatusBadRequest
	}
	key = resource + "/" + cmp.Or(name, sent.Name)
	version := cmp.Or(sent.ResourceVersion, sent.Preconditions.ResourceVersion)
	switch creates := r.Method == http.MethodPost; {
	case !creates && !s.Has(key):
		return nil, http.StatusNotFound
	case creates && s.Has(key), version != "" && version != s.Objects[key].ResourceVersion:
		return nil, http.StatusConflict
	case r.Method == http.MethodDelete:
		defer delete(s.Objects, key)
	case r.Method != http.MethodGet:
		s.Put(resource, sent.Object)
	}
	body, _ = json.Marshal(s.Objects[key])
	return body, 0
}

func (s *Server) list(resource, selector string) (body []byte, status int) {
	wanted, err := labels.Parse(selector)
	if err != nil {
		return nil, http.StatusBadRequest
	}
	var list struct {
		Metadata metav1.ListMeta
		Items    []Object
	}
	list.Metadata.ResourceVersion = "1"
	for _, key := range slices.Sorted(maps.Keys(s.Objects)) {
		if o := s.Objects[key]; strings.HasPrefix(key, resource+"/") && wanted.Matches(labels.Set(o.Labels)) {
			list.Items = append(list.Items, o)
		}
	}
	body, _ = json.Marshal(list)
	return body, 0
}
