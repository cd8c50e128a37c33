//go:build matrix

package recovery

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// In these tests both accounts have only the shipped Role, with which the provider cannot list anything.

const token = "kubernetes_secret_v1.token"

func newTokenSite(t *testing.T) *site {
	t.Parallel()
	return newSite(t, tools.EitherRuntime(t)[0], secretWith("token", `generate_name = "token-"`, ""))
}

// killInCreateOfToken lets the provider work on a server, and kills an apply whose create has had no answer. With
// arrives, the server has made the token.
func (s *site) killInCreateOfToken(t *testing.T, server *kubetest.Server, arrives bool) {
	forward := server.Forward(t)
	var isSent, isHeld atomic.Bool
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || isSent.Swap(true) {
			forward.ServeHTTP(w, r)
			return
		}
		if arrives {
			forward.ServeHTTP(httptest.NewRecorder(), r)
		}
		isHeld.Store(true)
		<-t.Context().Done()
	}))
	t.Cleanup(proxy.Close)
	access := server.Kubeconfig(t, s.kube.Object.Namespace, server.RunnerRules())
	s.Write(t, "site_override.tf", fmt.Sprintf(`provider "kubernetes" { config_path = %q }`, kubetest.Redirect(t, access, proxy.URL, proxy.Certificate())))
	l := s.Start(t, "apply")
	l.Await(t, "the journal rests in the create", func() bool { return isHeld.Load() && harness.RestsAt(s.kube.Journal(t), token) })
	l.KillPod(t)
}

func TestTokenThatNeverReachedTheServerNeedsNobody(t *testing.T) {
	s := newTokenSite(t)
	s.killInCreateOfToken(t, s.kube.Server, false)
	o := s.Must(t, 0, "apply", s.nextJob(t)...)
	if made := s.passwords(t); len(made) != 1 {
		t.Errorf("want one token, got %v\n%s", made, o)
	}
	s.wantConverged(t, 0)
}

func TestTokenThatTheServerHasMadeIsOfferedInAQuestion(t *testing.T) {
	s := newTokenSite(t)
	s.killInCreateOfToken(t, s.kube.Server, true)
	s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
	o := s.Must(t, result.ExitPerson, "destroy")
	for name := range s.passwords(t) {
		id := s.kube.Object.Namespace + "/" + name
		if !strings.Contains(o.Stdout, "run this to accept "+id) {
			t.Errorf("the question does not offer %s\n%s", id, o)
		}
		harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--import", token+"="+id)
	}
	harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{Destroy: 1})
	if left := s.passwords(t); len(left) > 0 {
		t.Errorf("the destroy has left %v", left)
	}
}

// The other cluster looks like the runner's, as after a restore with Velero: it has a Secret with the journal's name.
func TestOwnClusterSaysNothingAboutATokenInAnother(t *testing.T) {
	s := newTokenSite(t)
	other, namespace := kubetest.Start(t), s.kube.Object.Namespace
	core := other.Clientset().CoreV1()
	_, err := core.Namespaces().Create(t.Context(), &corev1.Namespace{Name: namespace}, metav1.CreateOptions{})
	must(t, err)
	_, err = core.Secrets(namespace).Create(t.Context(), &corev1.Secret{Name: naming.JournalSecret(s.kube.Suffix)}, metav1.CreateOptions{})
	must(t, err)
	s.killInCreateOfToken(t, other, true)
	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
	harness.CheckText(t, o.Result.Error.Tail, []string{advice.ListRights})
}
