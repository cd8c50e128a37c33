//go:build matrix

package resume

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

// world is a namespace of the API server. The provider reaches it through a proxy, which does the work of the
// cluster's controllers, and which can bring an apply to a halt.
type world struct {
	t          *testing.T
	client     *dynamic.DynamicClient
	namespace  string
	kubeconfig string // for the provider

	mu   sync.Mutex
	halt *halt // nil while all requests pass
}

// halt holds all requests, from one write on.
type halt struct {
	writes  int   // that pass before
	reach   reach // of that write
	reached bool
	ended   chan struct{}
	passes  bool // the requests pass once the halt has ended, and are not refused
}

// reach says how far a write gets.
type reach string

const (
	notSent    reach = "not sent"
	unanswered reach = "unanswered"
	answered   reach = "answered"
)

func newWorld(t *testing.T, k *harness.Kubernetes) *world {
	w := &world{t: t, client: dynamic.NewForConfigOrDie(k.Server.Config()), namespace: k.Object.Namespace}
	proxy := httptest.NewTLSServer(w.before(k.Server.Forward(t)))
	t.Cleanup(proxy.Close)
	access := k.Server.Kubeconfig(t, w.namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	w.kubeconfig = kubetest.Redirect(t, access, proxy.URL, proxy.Certificate())
	w.letListDefinitions(k)
	for name, owner := range map[string]string{"team": "ann", "ann": "ann", "bob": "bob"} {
		o := object{kind: configMap, raw: &unstructured.Unstructured{}, Values: map[string]string{"release": "two", "owner": owner}}
		o.raw.SetGroupVersionKind(configMap.resource.GroupVersion().WithKind("ConfigMap"))
		o.raw.SetName(name)
		w.create(o)
	}
	return w
}

// letListDefinitions gives the provider the right that it needs to read an object's status.
func (w *world) letListDefinitions(k *harness.Kubernetes) {
	rbac := k.Server.Clientset().RbacV1()
	meta := metav1.ObjectMeta{Name: w.namespace}
	rule := rbacv1.PolicyRule{APIGroups: []string{"apiextensions.k8s.io"}, Resources: []string{"customresourcedefinitions"}, Verbs: []string{"list"}}
	_, err := rbac.ClusterRoles().Create(w.t.Context(), &rbacv1.ClusterRole{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{rule}}, metav1.CreateOptions{})
	w.must(err)
	_, err = rbac.ClusterRoleBindings().Create(w.t.Context(), &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{Kind: "ClusterRole", Name: meta.Name},
		Subjects:   []rbacv1.Subject{{Kind: "Group", Name: "system:serviceaccounts:" + w.namespace}},
	}, metav1.CreateOptions{})
	w.must(err)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) setHalt(h *halt) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.halt = h
}

func (w *world) hasHalted() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.halt.reached
}

// admit says how far a request gets until the halt ends.
func (w *world) admit(r *http.Request) (*halt, reach) {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.halt
	switch {
	case h != nil && h.reached:
		return h, notSent
	case h == nil || r.Method == http.MethodGet:
		return h, answered
	case h.writes > 0:
		h.writes--
		return h, answered
	}
	h.reached = true
	return h, h.reach
}

func (w *world) before(server http.Handler) http.Handler {
	return http.HandlerFunc(func(client http.ResponseWriter, r *http.Request) {
		h, reach := w.admit(r)
		answer := httptest.NewRecorder()
		send := sync.OnceFunc(func() {
			server.ServeHTTP(answer, r)
			if r.Method != http.MethodGet && !strings.Contains(r.URL.Path, "/configmaps") {
				w.settle()
			}
		})
		if reach != notSent {
			send()
		}
		if reach != answered {
			<-h.ended
		}
		if reach != answered && !h.passes {
			http.Error(client, "refused on demand", http.StatusUnprocessableEntity)
			return
		}
		send()
		maps.Copy(client.Header(), answer.Header())
		client.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(client) // the provider may be dead
	})
}

func (w *world) api(k *kind) dynamic.ResourceInterface {
	return w.client.Resource(k.resource).Namespace(w.namespace)
}

// settle binds the claims, lets deleted ones go, and finishes the rollouts.
func (w *world) settle() {
	const ready = `{"status": {"observedGeneration": %d, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1}}`
	for name, o := range w.objects(claim, deployment) {
		patch := func(text string, subresources ...string) {
			// The apply may have deleted the object meanwhile.
			_, _ = w.api(o.kind).Patch(context.Background(), name, types.MergePatchType, []byte(text), metav1.PatchOptions{}, subresources...)
		}
		switch {
		case o.raw.GetDeletionTimestamp() != nil:
			patch(`{"metadata": {"finalizers": null}}`)
		case o.kind == claim:
			patch(`{"status": {"phase": "Bound"}}`, "status")
		default:
			patch(fmt.Sprintf(ready, o.raw.GetGeneration()), "status")
		}
	}
}

// object is what the test compares of a real object. The zero value is one that does not exist.
type object struct {
	UID    types.UID
	Values map[string]string
	kind   *kind
	raw    *unstructured.Unstructured
}

// objects returns those of some kinds by name.
func (w *world) objects(kinds ...*kind) map[string]object {
	all := map[string]object{}
	for _, k := range kinds {
		list, err := w.api(k).List(context.Background(), metav1.ListOptions{})
		if err != nil {
			w.t.Error(err)
			continue
		}
		for _, raw := range list.Items {
			values, _, _ := unstructured.NestedStringMap(raw.Object, k.values...)
			all[raw.GetName()] = object{UID: raw.GetUID(), Values: values, kind: k, raw: &raw}
		}
	}
	return all
}

// manifest returns what a person would send to get an object like o.
func (w *world) manifest(o object) *unstructured.Unstructured {
	raw := o.raw.DeepCopy()
	raw.SetUID("")
	raw.SetResourceVersion("")
	w.must(unstructured.SetNestedStringMap(raw.Object, o.Values, o.kind.values...))
	return raw
}

func (w *world) create(o object) {
	_, err := w.api(o.kind).Create(w.t.Context(), w.manifest(o), metav1.CreateOptions{})
	w.must(err)
}

func (w *world) edit(o object) {
	_, err := w.api(o.kind).Update(w.t.Context(), w.manifest(o), metav1.UpdateOptions{})
	w.must(err)
}

func (w *world) delete(o object) {
	w.must(w.api(o.kind).Delete(w.t.Context(), o.raw.GetName(), metav1.DeleteOptions{}))
	w.settle()
}
