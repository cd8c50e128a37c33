//go:build matrix

package manager

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// The writes that the judge of a machine looks at. A create of anything else is named after the resource's type.
const (
	launch    = "launch a machine"
	stop      = "stop a machine"
	terminate = "terminate a machine"
)

// cloud is where the machine of one story runs.
type cloud struct {
	*gate
	mirror  string
	env     []string
	outputs map[string]string // of the cluster
	// objects returns what Jobs have made, and not deleted.
	objects func() []string
}

// gate keeps the writes that a cloud has carried out, and can hold one up.
type gate struct {
	mu      sync.Mutex
	writes  []string
	held    string // the write that gets no answer
	arrives bool   // the cloud carries that one out
	reached bool
}

// hold gives a write no answer, until the next call.
func (g *gate) hold(write string, arrives bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held, g.arrives, g.reached = write, arrives, false
}

func (g *gate) holds() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.reached
}

// admit says whether the cloud carries a write out, and whether it answers.
func (g *gate) admit(write string) (arrives, answers bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	answers = write != g.held
	arrives = answers || g.arrives
	g.reached = g.reached || !answers
	if arrives {
		g.writes = append(g.writes, write)
	}
	return arrives, answers
}

func (g *gate) count(write string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(g.writes), func(other string) bool { return other != write }))
}

// fields are those of an object in JSON.
type fields map[string]any

func (f fields) object(name string) fields { inner, _ := f[name].(map[string]any); return inner }

func (f fields) with(more fields) fields {
	all := fields{}
	maps.Copy(all, f)
	maps.Copy(all, more)
	return all
}

// bootTime is how long a stand-in takes to start a machine.
const bootTime = 8 * time.Second

// standIn serves a cloud's API on loopback. It is also the proxy of its provider, which so reaches no other host.
type standIn struct {
	gate
	url  string
	mux  *http.ServeMux
	turn sync.Mutex        // guards the rest
	made map[string]fields // by the type of the resource and the ID
	born map[string]time.Time
}

// handler returns the status and the body of an answer.
type handler func(r *http.Request, body fields) (int, any)

func newStandIn(t *testing.T) *standIn {
	s := &standIn{mux: http.NewServeMux(), made: map[string]fields{}, born: map[string]time.Time{}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := s.mux.Handler(r); pattern == "" {
			t.Errorf("the stand-in lacks %s %s", r.Method, r.RequestURI)
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		s.mux.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	s.url = server.URL
	return s
}

func (s *standIn) cloud(mirror string, outputs map[string]string, env ...string) *cloud {
	objects := func() []string {
		s.turn.Lock()
		defer s.turn.Unlock()
		return slices.Sorted(maps.Keys(s.made))
	}
	env = append(env, "HTTP_PROXY="+s.url, "HTTPS_PROXY="+s.url, "NO_PROXY=")
	return &cloud{gate: &s.gate, mirror: mirror, env: env, outputs: outputs, objects: objects}
}

// on adds a route. write is its name for the gate, or empty.
func (s *standIn) on(pattern, write string, handle handler) {
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var body fields
		_ = json.NewDecoder(r.Body).Decode(&body) // most requests have none
		arrives, answers := true, true
		s.turn.Lock()
		if write != "" {
			arrives, answers = s.admit(write)
		}
		var status int
		var answer []byte
		if arrives {
			var doc any
			status, doc = handle(r, body)
			answer, _ = json.Marshal(doc) // it was read as JSON
		}
		s.turn.Unlock()
		if !answers {
			<-r.Context().Done()
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("X-Subject-Token", "made-up")  // for OpenStack
		w.Header().Set("Opc-Work-Request-Id", "done") // for OCI
		w.WriteHeader(status)
		_, _ = w.Write(answer) // the provider may have been killed
	})
}

// always adds a route whose answer never changes.
func (s *standIn) always(pattern string, doc any) {
	s.on(pattern, "", func(*http.Request, fields) (int, any) { return http.StatusOK, doc })
}

func (s *standIn) add(kind, id string, o fields) fields {
	s.made[kind+" "+id], s.born[id] = o.with(fields{"id": id}), time.Now()
	return s.made[kind+" "+id]
}

func (s *standIn) all(kind string) (objects []fields) {
	for key, o := range s.made {
		if strings.HasPrefix(key, kind+" ") {
			objects = append(objects, o)
		}
	}
	return objects
}

// about returns the handler for the object with the ID in the request's path.
func (s *standIn) about(kind string, handle func(o, body fields) (int, any)) handler {
	return func(r *http.Request, body fields) (int, any) {
		o := s.made[kind+" "+r.PathValue("id")]
		if o == nil {
			return http.StatusNotFound, fields{"code": "NotAuthorizedOrNotFound", "message": "not found"}
		}
		if r.Method == http.MethodDelete {
			delete(s.made, kind+" "+r.PathValue("id"))
		}
		return handle(o, body)
	}
}

func deleted(_, _ fields) (int, any) { return http.StatusNoContent, nil }

func (s *standIn) isBooting(o fields) bool { return time.Since(s.born[o["id"].(string)]) < bootTime }
