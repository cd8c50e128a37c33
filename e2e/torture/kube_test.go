//go:build privileged

package torture

import (
	"net/http"
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/lock"
)

// kubeStore is a state in a namespace of the real API server. Runs have the permissions of a Job's
// ServiceAccount.
type kubeStore struct{ *harness.Kubernetes }

func openKube(t *testing.T) (*kubeStore, *proxy) {
	t.Helper()
	k := harness.NewKubernetes(t, nil)
	p := newProxy(t, k.Server.Forward(t), true)
	k.Kubeconfig = kubetest.Redirect(t, k.Kubeconfig, p.url(), p.certificate)
	return &kubeStore{k}, p
}

func (s *kubeStore) settings(string) []string { return s.Flags() }

func (s *kubeStore) request(m moment) match {
	switch m {
	case atInit:
		// At this request, the lock is taken and there is no state: the most that an init can leave behind.
		return func(r *http.Request, _ []byte) bool {
			return r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/secrets")
		}
	case atStateWrite: // only the runtime's: the runner also writes to the Secret, to fence it
		return func(r *http.Request, _ []byte) bool {
			return r.Method == http.MethodPut && strings.Contains(r.URL.Path, "/secrets/") && r.UserAgent() != "captf-runner"
		}
	}
	return releases
}

// releases matches the update that releases the lock. OpenTofu writes Leases as protobuf.
func releases(r *http.Request, body []byte) bool {
	if r.Method != http.MethodPut || !strings.Contains(r.URL.Path, "/leases/") {
		return false
	}
	object, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil)
	lease, ok := object.(*coordinationv1.Lease)
	return err == nil && ok && !lock.FromLease(lease).Held()
}

func (s *kubeStore) state(t *testing.T) []byte { return s.State(t) }

// rescued reads a rescue set of one Secret, because the states of the tests are small.
func (s *kubeStore) rescued(t *testing.T, where string) []byte {
	t.Helper()
	return s.StateIn(t, where[strings.LastIndex(where, "/")+1:])
}

func (s *kubeStore) held(t *testing.T) lock.Lock { return lock.FromLease(s.Lease(t)) }

func (s *kubeStore) hold(t *testing.T, id string) { s.Hold(t, id, deadHolder) }
