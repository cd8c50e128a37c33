package kubernetes

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

var prod = naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod", Cluster: "prod"}

// cluster is the backend of the stack prod, with its API server.
type cluster struct {
	*fakeapi.Server
	*Backend
	t *testing.T
}

func newCluster(t *testing.T) cluster {
	server := fakeapi.New(t)
	return cluster{Server: server, t: t}.of(prod)
}

// of returns the backend of a stack on the same server.
func (c cluster) of(stack naming.Object) cluster {
	labels, err := naming.Labels(stack)
	must(c.t, err)
	encoded, _ := json.Marshal(labels)
	c.Backend, err = Open(&backend.Settings{Values: map[string]string{
		"host": c.URL, "namespace": "ns", "secret_suffix": naming.Suffix(stack), "labels": string(encoded),
	}}, "")
	must(c.t, err)
	return c
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stateOf returns a state with one resource for each ID.
func stateOf(serial int, lineage string, ids ...string) tfstate.File {
	var resources []string
	for i, id := range ids {
		resources = append(resources, fmt.Sprintf(`{"mode": "managed", "type": "a", "name": "r%d", "instances": [{"attributes": {"id": %q}}]}`, i, id))
	}
	file, _ := tfstate.Parse(fmt.Appendf(nil, `{"version": 4, "terraform_version": "1.9.1", "serial": %d, "lineage": %q, "resources": [%s]}`, serial, lineage, strings.Join(resources, ",")))
	return file
}

func zipped(file tfstate.File) []byte { return tfstate.Compress(file.Bytes) }

var encrypted = tfstate.Compress([]byte(`{"serial": 1, "lineage": "l", "meta": {}, "encrypted_data": "AAAA", "encryption_version": "v0"}`))

// chunkKey names a Secret of the state for the server.
func (c cluster) chunkKey(part int) string { return "secrets/" + naming.StateSecret(c.suffix, part) }

// store writes the state as another run would.
func (c cluster) store(chunks ...[]byte) {
	for part, data := range chunks {
		chunk := c.state.NewChunk(part, data)
		c.Put("secrets", fakeapi.Object{ObjectMeta: chunk.ObjectMeta, Data: chunk.Data})
	}
}

// storeSplit writes a state into two Secrets.
func (c cluster) storeSplit(file tfstate.File) {
	data := zipped(file)
	c.store(data[:20], data[20:])
}

func (c cluster) stored(part int) []byte { return c.Objects[c.chunkKey(part)].Data[state.DataKey] }

func (c cluster) wantStored(want string) {
	c.t.Helper()
	if got := string(c.stored(0)); got != want {
		c.t.Errorf("the state is %q, want %q", got, want)
	}
}

func (c cluster) putSecret(meta metav1.ObjectMeta) {
	c.Put("secrets", fakeapi.Object{ObjectMeta: meta})
}

// lockAs gives the lock to this ID, or frees it.
func (c cluster) lockAs(id string) {
	c.Put("leases", fakeapi.Object{Name: c.lease, Spec: fmt.Appendf(nil, `{"holderIdentity": %q}`, id)})
}

// backUp stores a state and its backup, and returns the backup's key.
func (c cluster) backUp(file tfstate.File) string {
	c.store(zipped(file))
	found, err := c.ReadState(c.t.Context(), prod)
	must(c.t, err)
	set, _, err := c.Copies().Take(c.t.Context(), found)
	must(c.t, err)
	return "secrets/" + set.Name
}

// wantNoGuess refuses each request of call in turn, on a cluster that prepare has filled. Each refusal has to be an
// error: what cannot be read is not absent, and what cannot be written is not done. excused has the starts of the
// requests that may fail unnoticed.
func wantNoGuess(t *testing.T, prepare func(cluster), call func(cluster) error, excused ...string) {
	t.Helper()
	for n := 0; ; n++ {
		c := newCluster(t)
		prepare(c)
		refused, left := "", n
		c.Before = func(request string) int {
			if left--; left != -1 {
				return 0
			}
			refused = request
			return http.StatusForbidden
		}
		err := call(c)
		if refused == "" {
			must(t, err)
			return
		}
		if err == nil && !slices.ContainsFunc(excused, func(start string) bool { return strings.HasPrefix(refused, start) }) {
			t.Errorf("request %d, %s, has failed unnoticed", n, refused)
		}
	}
}

func withState(c cluster) { c.store(zipped(stateOf(1, "l", "id"))) }

func withSplitState(c cluster) { c.storeSplit(stateOf(1, "l", "id")) }

func errorOf[T any](_ T, err error) error { return err }
