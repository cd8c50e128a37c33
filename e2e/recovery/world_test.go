//go:build matrix

package recovery

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestMain(m *testing.M) {
	harness.Env = []string{harness.NoCheckpoints}
	harness.Main(m)
}

// site is a state in a namespace of its own, where its ConfigMaps are too.
type site struct {
	*harness.Fixture
	kube *harness.Kubernetes
}

func newSite(t *testing.T, runtime tools.Runtime, root string) *site {
	t.Helper()
	f, k := harness.ClusterFixture(t, runtime)
	f.Mirror = tools.Providers(t)
	access := k.Server.Kubeconfig(t, k.Object.Namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	f.Write(t, "terraform.tfvars.json", "{}")
	f.Write(t, "site.tf", fmt.Sprintf("provider \"kubernetes\" { config_path = %q }\nlocals { namespace = %q }\n", access, k.Object.Namespace))
	f.Write(t, "main.tf", root)
	return &site{f, k}
}

// intercept hands the requests of the provider and of the backend to a function, which may pass them on to the server.
func (s *site) intercept(t *testing.T, handle func(w http.ResponseWriter, r *http.Request, server http.Handler)) {
	server := s.kube.Server.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, server) }))
	t.Cleanup(proxy.Close)
	access := s.kube.Server.Kubeconfig(t, s.kube.Object.Namespace, []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}})
	s.Write(t, "site_override.tf", fmt.Sprintf(`provider "kubernetes" { config_path = %q }`, kubetest.Redirect(t, access, proxy.URL, proxy.Certificate())))
	s.kube.Kubeconfig = kubetest.Redirect(t, s.kube.Kubeconfig, proxy.URL, proxy.Certificate())
}

// configMaps declares n ConfigMaps that say which resource they belong to. With generate_name the
// server picks the ID, as a cloud does for a VM.
func configMaps(resource string, n int, naming, prefix, more string) string {
	return fmt.Sprintf(`
resource "kubernetes_config_map_v1" %[1]q {
  count = %d
  metadata {
    namespace = local.namespace
    %s = "%s-${count.index}"
  }
  data = { address = "kubernetes_config_map_v1.%[1]s[${count.index}]" }
  %[5]s
}
`, resource, n, naming, prefix, more)
}

// nextJob returns the flags of a new pod that is handed the stale lock.
func (s *site) nextJob(t *testing.T, flags ...string) []string {
	return append(flags, "--workdir", filepath.Join(s.Dir, rand.Text()[:6]), "--force-unlock", s.kube.Holder(t))
}

// world returns the ConfigMaps that exist: by ID, the address that made each.
func (s *site) world(t *testing.T) map[string]string {
	t.Helper()
	list, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, m := range list.Items {
		all[m.Namespace+"/"+m.Name] = m.Data["address"]
	}
	return all
}

// stored returns the same according to the state.
func (s *site) stored(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, r := range harness.ParseState(t, s.kube.State(t)).Resources {
		for _, raw := range r.Instances {
			var instance struct {
				Index      int `json:"index_key"`
				Attributes struct{ ID string }
			}
			if err := json.Unmarshal(raw, &instance); err != nil {
				t.Fatal(err)
			}
			if r.Type == "kubernetes_config_map_v1" {
				all[instance.Attributes.ID] = fmt.Sprintf("%s.%s[%d]", r.Type, r.Name, instance.Index)
			}
		}
	}
	return all
}

// wantConverged checks that world and state have the same n objects, and that nothing else is left.
func (s *site) wantConverged(t *testing.T, n int) {
	t.Helper()
	world := s.world(t)
	if diff := cmp.Diff(world, s.stored(t)); diff != "" || len(world) != n {
		t.Errorf("%d objects exist, want %d (-world +state):\n%s", len(world), n, diff)
	}
	left, err := s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).List(t.Context(), metav1.ListOptions{LabelSelector: naming.LabelJournal})
	if id := s.kube.Holder(t); err != nil || len(left.Items) > 0 || id != "" {
		t.Errorf("left: %d Secrets of the journal (%v), and lock %q", len(left.Items), err, id)
	}
}

func slowAfter(resources string) string {
	return "resource \"time_sleep\" \"slow\" {\n  create_duration = \"5m\"\n  depends_on = [" + resources + "]\n}\n"
}

// killAt starts an apply, and kills its pod during a slow resource that follows these.
func (s *site) killAt(t *testing.T, after string, flags ...string) {
	t.Helper()
	s.Write(t, "slow.tf", slowAfter(after))
	l := s.Start(t, "apply", s.nextJob(t, flags...)...)
	l.Await(t, "the journal has the slow resource", func() bool { return harness.RestsAt(s.kube.Journal(t), "time_sleep.slow") })
	l.KillPod(t)
	s.Write(t, "slow.tf", "")
}

func wantRecovery(t *testing.T, o harness.Outcome, want result.Recovery) {
	t.Helper()
	var got result.Recovery
	if o.Result.Recovery != nil {
		got = *o.Result.Recovery
	}
	if got.Resources = nil; !cmp.Equal(got, want) {
		t.Errorf("recovery = %+v, want %+v\n%s", got, want, o)
	}
}
