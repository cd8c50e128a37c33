//go:build matrix

package manager

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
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

// moment is the point of a write at which a provider gets no further.
type moment int

const (
	beforeArrival moment = iota
	beforeAnswer
	duringWait
)

func (m moment) String() string { return []string{"arrival", "answer", "wait"}[m] }

// gate keeps the writes that a cloud has carried out, and can hold one up.
type gate struct {
	// deliversLate lets a stand-in carry out a lost write, just after it has said that there is no such object.
	deliversLate atomic.Bool

	mu       sync.Mutex
	writes   []string
	held     string
	at       moment
	answered bool // the held write has got its answer, so no read gets one
	reached  bool
}

// hold lets a write get no further than a moment, until the next call.
func (g *gate) hold(write string, at moment) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held, g.at, g.answered, g.reached = write, at, false, false
}

func (g *gate) release() { g.hold("", beforeArrival) }

func (g *gate) holds() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.reached
}

// spares reports whether a read belongs to the create beside the held one, whose end [rendered.killAt] awaits.
func (g *gate) spares(r *http.Request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.held == googleVersion && strings.HasSuffix(r.URL.Path, ":getIamPolicy")
}

// admit says whether the cloud carries a request out, and whether it answers. write is empty for a read.
func (g *gate) admit(write string) (arrives, answers bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	arrives, answers = true, true
	switch write {
	case "":
		answers = !g.answered
	case g.held:
		arrives, answers = g.at != beforeArrival, g.at == duringWait
		g.answered = answers
	}
	g.reached = g.reached || !answers
	if arrives && write != "" {
		g.writes = append(g.writes, write)
	}
	return arrives, answers
}

func (g *gate) count(write string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(slices.DeleteFunc(slices.Clone(g.writes), func(other string) bool { return other != write }))
}

func (g *gate) hasWrites() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.writes) > 0
}

// fields are those of an object in JSON.
type fields map[string]any

func (f fields) object(name string) fields { inner, _ := f[name].(map[string]any); return inner }

// first returns the first object of a list, or nil.
func (f fields) first(name string) (first fields) {
	if list, _ := f[name].([]any); len(list) > 0 {
		first, _ = list[0].(map[string]any)
	}
	return first
}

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
	t           *testing.T
	refusedHost string // that the provider is known to ask its proxy for
	url         string
	mux         *http.ServeMux
	turn        sync.Mutex        // guards the rest
	made        map[string]fields // by the type of the resource and the ID
	born        map[string]time.Time
	lost        func() // carries out the write that has not arrived
}

// handler returns the status and the body of an answer.
type handler func(r *http.Request, body fields) (int, any)

func newStandIn(t *testing.T) *standIn {
	s := &standIn{t: t, mux: http.NewServeMux(), made: map[string]fields{}, born: map[string]time.Time{}}
	server := httptest.NewServer(s)
	t.Cleanup(func() { server.CloseClientConnections(); server.Close() })
	s.url = server.URL
	return s
}

func (s *standIn) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if _, pattern := s.mux.Handler(r); pattern != "" {
		s.mux.ServeHTTP(w, r)
		return
	}
	if r.Host != s.refusedHost {
		body, _ := io.ReadAll(r.Body) // it is only for the message
		s.t.Errorf("the stand-in lacks %s %s %s", r.Method, r.RequestURI, body)
	}
	w.WriteHeader(http.StatusBadRequest)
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
	s.onEach(pattern, func(fields) string { return write }, handle)
}

// onEach adds a route that serves several kinds of write.
func (s *standIn) onEach(pattern string, writeOf func(body fields) string, handle handler) {
	s.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var body fields
		_ = json.NewDecoder(r.Body).Decode(&body) // most requests have none
		s.turn.Lock()
		arrives, answers := true, true
		if !s.spares(r) {
			arrives, answers = s.admit(writeOf(body))
		}
		var status int
		var answer []byte
		if arrives {
			var doc any
			status, doc = handle(r, body)
			answer, _ = json.Marshal(doc) // it was read as JSON
		} else {
			s.lost = func() { s.admit(writeOf(body)); handle(r, body) }
		}
		if status == http.StatusNotFound && s.deliversLate.Swap(false) {
			s.lost()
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

func (s *standIn) remove(kinds ...string) {
	maps.DeleteFunc(s.made, func(key string, _ fields) bool { return slices.Contains(kinds, strings.Fields(key)[0]) })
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

func asItIs(o, _ fields) (int, any) { return http.StatusOK, o }

func deleted(_, _ fields) (int, any) { return http.StatusNoContent, nil }

func (s *standIn) isBooting(o fields) bool { return time.Since(s.born[o["id"].(string)]) < bootTime }
