//go:build matrix

package review

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const threeConfigMaps = `
provider "kubernetes" { config_path = %q }
resource "kubernetes_config_map_v1" "a" {
  count = 3
  metadata {
    namespace = %q
    name      = "a-${count.index}"
  }
}
output "uids" { value = kubernetes_config_map_v1.a[*].metadata[0].uid }
`

// cluster is a namespace of an API server, behind an address of its own.
type cluster struct {
	server              *kubetest.Server
	namespace           string
	address, kubeconfig string
	// The cluster waits with its next read until the provider gives that up, so that no signal can come too late.
	awaitsHalt atomic.Bool
	// The cluster carries out each create, but does not answer. unanswered counts them.
	isSilent   atomic.Bool
	unanswered atomic.Int32
}

func newCluster(t *testing.T, server *kubetest.Server, namespace string) *cluster {
	c := &cluster{server: server, namespace: namespace}
	forward := server.Forward(t)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost && c.isSilent.Load():
			forward.ServeHTTP(httptest.NewRecorder(), r)
			c.unanswered.Add(1)
			<-r.Context().Done()
			return
		case c.awaitsHalt.CompareAndSwap(true, false):
			select {
			case <-r.Context().Done():
			case <-time.After(2 * time.Second): // the provider does not cancel each kind of read
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	access := server.Kubeconfig(t, namespace, []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}})
	c.address, c.kubeconfig = proxy.Listener.Addr().String(), kubetest.Redirect(t, access, proxy.URL, proxy.Certificate())
	return c
}

// objects returns the UIDs of the ConfigMaps, by name.
func (c *cluster) objects(t *testing.T) map[string]types.UID {
	t.Helper()
	list, err := c.server.Clientset().CoreV1().ConfigMaps(c.namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]types.UID{}
	for _, m := range list.Items {
		all[m.Name] = m.UID
	}
	return all
}

// addNamesakes gives a stranger ConfigMaps with the names of the stack's.
func (c *cluster) addNamesakes(t *testing.T) {
	for i := range 3 {
		if _, err := c.server.Clientset().CoreV1().ConfigMaps(c.namespace).Create(t.Context(), &corev1.ConfigMap{Name: fmt.Sprint("a-", i)}, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
}

func (c *cluster) wipe(t *testing.T) {
	if err := c.server.Clientset().CoreV1().ConfigMaps(c.namespace).DeleteCollection(t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
}

// twoClusters is a stack whose provider has a login for home, and can get one for other.
type twoClusters struct {
	*harness.Fixture
	kube        *harness.Kubernetes
	home, other *cluster
}

func newTwoClusters(t *testing.T, runtime tools.Runtime, second *kubetest.Server) *twoClusters {
	f, k := harness.ClusterFixture(t, runtime)
	namespace := k.Object.Namespace
	if _, err := second.Clientset().CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{Name: namespace}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s := &twoClusters{f, k, newCluster(t, k.Server, namespace), newCluster(t, second, namespace)}
	f.Mirror = tools.Providers(t)
	f.Write(t, "terraform.tfvars.json", "{}")
	f.Write(t, "main.tf", fmt.Sprintf(threeConfigMaps, filepath.Join(f.Dir, "kubeconfig"), namespace))
	s.logIn(t, s.home)
	return s
}

// logIn changes the login, as the rotation of a Secret does. The root module and its variables stay the same.
func (s *twoClusters) logIn(t *testing.T, c *cluster) {
	text, err := os.ReadFile(c.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	harness.Overwrite(t, filepath.Join(s.Dir, "kubeconfig"), string(text))
}

// wantStop checks that an operation names both clusters, and changes neither of them, nor the state.
func (s *twoClusters) wantStop(t *testing.T, op string, flags ...string) harness.Outcome {
	t.Helper()
	state, home, other := s.kube.State(t), s.home.objects(t), s.other.objects(t)
	o := s.Run(t, op, flags...)
	if o.Result == nil || o.Result.ExitCode() != result.ExitPerson || o.Result.Error.Reason != result.ReasonWrongPlace {
		t.Fatalf("%s %q does not stop\n%s", op, flags, o)
	}
	wantText(t, o.Result.Error.Tail, "is "+s.other.address+", but was "+s.home.address, "correct the login")
	if !bytes.Equal(state, s.kube.State(t)) || !maps.Equal(home, s.home.objects(t)) || !maps.Equal(other, s.other.objects(t)) || s.kube.Holder(t) != "" {
		t.Fatalf("%s %q has changed something, or left its lock\n%s", op, flags, o)
	}
	return o
}

func (s *twoClusters) wantSteps(t *testing.T, op, steps string, flags ...string) harness.Outcome {
	t.Helper()
	o := s.Must(t, 0, op, flags...)
	if o.Steps() != steps {
		t.Errorf("%s has the steps %q, want %q\n%s", op, o.Steps(), steps, o)
	}
	return o
}

func TestLoginForAnotherCluster(t *testing.T) {
	t.Parallel()
	second := kubetest.Start(t)
	for name, test := range map[string]func(*testing.T, *twoClusters){
		"stops": stopsInAnotherCluster, "approved": movesWithAnApproval, "unattended": needsNobody,
		"late": failsIfHaltedTooLate, "killed": recoversOnlyAtHome, "encrypted": stopsWithAnEncryptedPlan,
		"moved-in": stopsTheFirstApplyOfAState,
	} {
		t.Run(name, func(t *testing.T) {
			runtimes := tools.EitherRuntime(t)
			if name == "encrypted" {
				runtimes = []tools.Runtime{tools.Default(t, "tofu").Runtime}
			}
			for _, runtime := range runtimes {
				t.Run(runtime.Name, func(t *testing.T) { test(t, newTwoClusters(t, runtime, second)) })
			}
		})
	}
}

func stopsInAnotherCluster(t *testing.T, s *twoClusters) {
	s.wantSteps(t, "apply", "init apply")
	s.logIn(t, s.other)
	s.other.awaitsHalt.Store(true)
	s.wantStop(t, "apply")
	s.wantStop(t, "refresh")
	s.wantStop(t, "drift", "--dialect=captf")
	s.other.addNamesakes(t)
	s.wantStop(t, "destroy")
	s.wantStop(t, "destroy", "--target=kubernetes_config_map_v1.a[0]")

	s.logIn(t, s.home)
	harness.WantChanges(t, s.wantSteps(t, "destroy", "init plan destroy"), result.Changes{Destroy: 3})
}

func movesWithAnApproval(t *testing.T, s *twoClusters) {
	key := "--plan-key-file=" + s.PlanKey(t)
	s.Must(t, 0, "apply")
	atHome := s.Must(t, 0, "plan", "--destroy", key).Result.Plan
	s.logIn(t, s.other)
	s.other.addNamesakes(t)
	s.wantStop(t, "destroy", key, "--expect-plan", atHome.Hash)

	s.other.wipe(t)
	o := s.Must(t, 0, "plan", "--destroy", key)
	if p := o.Result.Plan; p.Elsewhere != 3 || p.Forget != 0 || atHome.Elsewhere != 0 {
		t.Errorf("the plan is %+v, and at home %+v", p, atHome)
	}
	wantText(t, o.Stderr, "may be for the wrong place", s.home.address)

	moving := s.Must(t, 0, "plan", key).Result.Plan
	s.wantStop(t, "apply", "--guard-deletes")
	s.Must(t, 0, "apply", key, "--expect-plan", moving.Hash)
	s.Must(t, 0, "destroy")
	if home, other := s.home.objects(t), s.other.objects(t); len(home) != 3 || len(other) != 0 {
		t.Errorf("left: %v at home, and %v in the other cluster", home, other)
	}
}

func needsNobody(t *testing.T, s *twoClusters) {
	s.Must(t, 0, "apply")
	s.home.wipe(t)
	o := s.wantSteps(t, "refresh", "init plan apply-refresh-only")
	if wantText(t, o.Stdout+o.Stderr, "forgotten=3"); len(harness.ParseState(t, s.kube.State(t)).Addresses()) > 0 {
		t.Errorf("the refresh is not saved\n%s", o)
	}
	s.wantSteps(t, "refresh", "init plan apply-refresh-only") // it has nothing to save
	s.wantSteps(t, "apply", "init apply")

	for _, steps := range []string{"init apply plan apply", "init plan apply"} {
		tunnel := newCluster(t, s.home.server, s.home.namespace)
		tunnel.awaitsHalt.Store(true)
		s.logIn(t, tunnel)
		s.wantSteps(t, "apply", steps)
	}
	s.home.wipe(t)
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{NotFound: 3})
}

// Without the providers' log no place is recorded, as for a state that the bare runtime has written.
func stopsTheFirstApplyOfAState(t *testing.T, s *twoClusters) {
	launched := "--job-name=captf-shop-apply-a1-0a1b2c"
	s.wantSteps(t, "apply", "init apply", launched, "--receipts=false") // a new stack has nothing to lose
	s.logIn(t, s.other)
	o := s.Must(t, result.ExitPerson, "apply", launched)
	if wantText(t, o.Result.Error.Tail, "misses 3 of its 3 objects"); len(s.other.objects(t)) > 0 {
		t.Errorf("the objects were made again\n%s", o)
	}

	s.logIn(t, s.home)
	s.home.wipe(t)
	meta, data, err := history.History{Runs: []history.Run{{UID: "old", Op: naming.Apply, Outcome: "Succeeded"}}}.Encode(s.kube.Object)
	if err == nil {
		_, err = s.kube.Server.Clientset().CoreV1().Secrets(s.kube.Object.Namespace).Create(t.Context(), &corev1.Secret{ObjectMeta: meta, Data: data}, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	harness.WantChanges(t, s.wantSteps(t, "apply", "init apply", launched), result.Changes{Add: 3})
}

// The first apply is killed, so only its journal knows the place.
func recoversOnlyAtHome(t *testing.T, s *twoClusters) {
	nextJob := func() []string {
		return []string{"--workdir", filepath.Join(s.Dir, rand.Text()[:6]), "--force-unlock", s.kube.Holder(t), "--adopt-by-name"}
	}
	s.home.isSilent.Store(true)
	l := s.Start(t, "apply")
	l.Await(t, "the journal has the creates and the place", func() bool {
		hasAll := func(r journal.Run) bool { return !r.Busy && len(r.Places) > 0 }
		return s.home.unanswered.Load() == 3 && slices.ContainsFunc(s.kube.Journal(t).Runs, hasAll)
	})
	l.KillPod(t)
	s.home.isSilent.Store(false)
	made := s.home.objects(t)

	s.logIn(t, s.other)
	s.wantStop(t, "apply", nextJob()...)
	s.other.addNamesakes(t)
	s.wantStop(t, "destroy", nextJob()[:4]...)

	s.logIn(t, s.home)
	o := s.Must(t, 0, "apply", nextJob()...)
	if harness.WantChanges(t, o, result.Changes{}); !maps.Equal(made, s.home.objects(t)) {
		t.Errorf("the objects are not those of the killed apply\n%s", o)
	}
}

// The second shell keeps the signal from the runtime.
func failsIfHaltedTooLate(t *testing.T, s *twoClusters) {
	s.Stub(t, `exec sh -c 'trap : INT; "$0" "$@"; exit $?' "$REAL" "$@"`)
	s.Must(t, 0, "apply")
	s.logIn(t, s.other)
	for _, text := range []string{"could not be stopped in time", "nothing was changed"} {
		wantText(t, s.Must(t, result.ExitPerson, "apply").Result.Error.Tail, text, "but was "+s.home.address)
	}
}

func stopsWithAnEncryptedPlan(t *testing.T, s *twoClusters) {
	s.Write(t, "encryption.tf", encryptedPlans)
	s.Must(t, 0, "apply")
	s.logIn(t, s.other)
	s.other.addNamesakes(t)
	s.wantStop(t, "destroy")
	s.logIn(t, newCluster(t, s.home.server, s.home.namespace))
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{Destroy: 3})
}

// No log says where the test provider works, so only the loss of all its objects counts.
func TestLossOfAllObjectsOnEveryVersion(t *testing.T) {
	for _, release := range tools.Sample(t, tools.Releases(t)) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, release.Runtime, harness.NewStatesrv)
			f.Write(t, "main.tf", probeHead+`
resource "probe_file" "a" {
  count   = 3
  path    = "${var.files}/${count.index}"
  content = "x"
}
check "never" {
  assert {
    condition     = var.files == ""
    error_message = "It fails."
  }
}`)
			f.Must(t, 0, "apply")
			if o := f.Must(t, 0, "refresh"); o.Result.FailedChecks != 1 {
				t.Errorf("want one failed check\n%s", o)
			}
			harness.Overwrite(t, f.Files+"/0", "by hand")
			o := f.Must(t, 0, "refresh")
			state := f.Backend.State(t)
			if wantText(t, o.Stderr, "changed=1"); !bytes.Contains(state, []byte("by hand")) || o.Steps() != "init state-pull plan apply-refresh-only" {
				t.Errorf("the refresh has not saved its plan\n%s", o)
			}
			for _, name := range []string{"/0", "/1", "/2"} {
				harness.Remove(t, f.Files+name)
			}
			for _, op := range []string{"refresh", "destroy"} {
				if o := f.Must(t, result.ExitPerson, op); o.Result.Error.Reason != result.ReasonWrongPlace || !bytes.Equal(state, f.Backend.State(t)) {
					t.Errorf("the %s has not stopped\n%s", op, o)
				}
			}
			harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{Add: 3})
		})
	}
}
