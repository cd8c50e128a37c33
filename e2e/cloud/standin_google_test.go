//go:build matrix

package cloud

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"strings"
	"testing"
)

// googleServices is a stand-in for Cloud SQL, Redis, Cloud Run and GKE. Its paths are /SERVICE/VERSION/NAME.
type googleServices struct {
	standIn
	operations []googleOperation
	// The provider itself waits when it imports from GKE, so GKE finishes at its first answer after finishGKE.
	gkeFinishing, gkeSettled bool
}

type googleOperation struct{ verb, at string }

// googleMembers has what each service adds to an object: while it is being created, and when it is ready.
var googleMembers = map[string]struct{ creating, ready string }{
	"sql":   {`{"state": "PENDING_CREATE"}`, `{"state": "RUNNABLE", "ipAddresses": [{"type": "PRIMARY", "ipAddress": "192.0.2.1"}]}`},
	"redis": {`{"state": "CREATING"}`, `{"state": "READY", "host": "192.0.2.2"}`},
	"run":   {`{"reconciling": true}`, `{"terminalCondition": {"state": "CONDITION_SUCCEEDED"}, "uri": "https://shop.test"}`},
	"container": {`{"status": "PROVISIONING"}`,
		`{"status": "RUNNING", "endpoint": "192.0.2.3", "location": "europe-west1-b", "legacyAbac": {}, "networkConfig": {"network": "default"}}`},
}

// startGoogleServices returns the stand-in, and the variables that lead to it.
func startGoogleServices(t *testing.T) (*googleServices, []string) {
	g := &googleServices{}
	server := httptest.NewServer(g.serving(g.serve))
	t.Cleanup(server.Close)
	return g, append(onlyLoopback(t),
		"GOOGLE_PROJECT=shop", "GOOGLE_OAUTH_ACCESS_TOKEN="+planted+"-token",
		"GOOGLE_SQL_CUSTOM_ENDPOINT="+server.URL+"/sql/v1beta4/", "GOOGLE_REDIS_CUSTOM_ENDPOINT="+server.URL+"/redis/v1/",
		"GOOGLE_CLOUD_RUN_V2_CUSTOM_ENDPOINT="+server.URL+"/run/v2/", "GOOGLE_CONTAINER_CUSTOM_ENDPOINT="+server.URL+"/container/v1/")
}

func (g *googleServices) finishGKE() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.gkeFinishing = true
}

func splitGooglePath(at string) (service, name string) {
	service, _, _ = strings.Cut(at[1:], "/")
	_, name, _ = strings.Cut(at, "/projects/")
	return service, "projects/" + name
}

func googleLink(at string) string {
	service, name := splitGooglePath(at)
	return "https://" + service + ".googleapis.com/v1/" + strings.Replace(name, "/locations/", "/zones/", 1)
}

func (g *googleServices) isReady(at string) bool {
	return g.settled || (g.gkeSettled && strings.HasPrefix(at, "/container/"))
}

func (g *googleServices) serve(w http.ResponseWriter, r *http.Request, sent document) {
	at, action, _ := strings.Cut(r.URL.Path, ":")
	switch {
	case strings.Contains(at, "/operations/"):
		id, _ := strconv.Atoi(path.Base(at))
		g.writeOperation(w, id)
	case r.Method == http.MethodPost && action == "":
		g.post(w, r, sent)
	case r.Method == http.MethodDelete:
		delete(g.objects, at)
		g.startOperation(w, "delete", at)
	case r.Method == http.MethodPut && path.Base(at) == "users":
		g.startOperation(w, "update_user", path.Dir(at))
	case r.Method != http.MethodGet:
		maps.Copy(g.objects[at], sent)
		g.startOperation(w, "update", at)
	case path.Base(at) == "old": // a cluster that always exists, so that a pool need not wait for one
		fmt.Fprint(w, `{"status": "RUNNING"}`)
	case path.Base(at) == "users":
		fmt.Fprint(w, `{"items": []}`)
	case path.Base(at) == "nodePools":
		fmt.Fprintf(w, `{"nodePools": [%s]}`, g.object(at+"/shop"))
	case g.objects[at] == nil:
		g.read(w, at)
	default:
		fmt.Fprint(w, g.object(at))
	}
	if strings.HasPrefix(at, "/container/") {
		g.gkeSettled = g.gkeFinishing
	}
}

func (g *googleServices) post(w http.ResponseWriter, r *http.Request, sent document) {
	for _, wrapper := range []string{"cluster", "nodePool"} {
		_ = json.Unmarshal(sent[wrapper], &sent) // only GKE wraps the object
		delete(sent, wrapper)
	}
	delete(sent, "rootPassword")
	query := r.URL.Query()
	at := r.URL.Path + "/" + cmp.Or(query.Get("instanceId"), query.Get("serviceId"), strings.Trim(string(sent["name"]), `"`))
	if g.create(w, at, sent) {
		g.startOperation(w, "create", at)
	}
}

// object returns the JSON of an object, or "" if there is none.
func (g *googleServices) object(at string) string {
	object := maps.Clone(g.objects[at])
	if object == nil {
		return ""
	}
	service, name := splitGooglePath(at)
	members := googleMembers[service].creating
	if g.isReady(at) {
		members = googleMembers[service].ready
	}
	_ = json.Unmarshal([]byte(members), &object)
	if service == "sql" || service == "container" {
		object.set("selfLink", googleLink(at))
	} else {
		object.set("name", name)
	}
	text, _ := json.Marshal(object)
	return string(text)
}

func (g *googleServices) startOperation(w http.ResponseWriter, verb, at string) {
	g.operations = append(g.operations, googleOperation{verb, at})
	g.writeOperation(w, len(g.operations)-1)
}

func (g *googleServices) writeOperation(w http.ResponseWriter, id int) {
	op := g.operations[id]
	service, name := splitGooglePath(op.at)
	done := g.isReady(op.at)
	status := map[bool]string{false: "RUNNING", true: "DONE"}[done]
	verb := strings.ToUpper(op.verb)
	const longRunning = `{"name": "projects/shop/locations/europe-west1/operations/%d", "done": %t, "response": {}, "metadata": {"@type": "type.googleapis.com/google.cloud.`
	switch service {
	case "sql":
		fmt.Fprintf(w, `{"kind": "sql#operation", "name": "%d", "operationType": %q, "targetLink": %q, "status": %q}`, id, verb, googleLink(op.at), status)
	case "container":
		noun := map[string]string{"clusters": "_CLUSTER", "nodePools": "_NODE_POOL"}[path.Base(path.Dir(name))]
		link := strings.Replace(googleLink(op.at), "projects/shop", "projects/1234", 1)
		fmt.Fprintf(w, `{"name": "%d", "operationType": %q, "targetLink": %q, "status": %q}`, id, verb+noun, link, status)
	case "redis":
		fmt.Fprintf(w, longRunning+`redis.v1.OperationMetadata", "verb": %q, "target": %q}}`, id, done, op.verb, name)
	case "run":
		generation := map[bool]string{true: "1", false: "2"}[op.verb == "create"]
		fmt.Fprintf(w, longRunning+`run.v2.Service", "name": %q, "generation": %q}}`, id, done, name, generation)
	}
}
