//go:build matrix

package compat

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestIdentities goes on with an approved apply of 5941a4e8, on a stack that requires an approval.
func TestIdentities(t *testing.T) {
	p := person{unpack(t, "identities.tar.gz"), kubetest.Shared(t)}
	p.namespace(p.server, "killed")
	p.namespace(p.server, "launched")
	p.env = append(p.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Quick(t, tools.Bin(t, "tofu")), "CAPTF_PROVIDERS="+tools.Providers(t))
	p.keepOnly(string(read(t, p.path("job"))), p.create(p.server, "launched").Jobs)
	hash := string(read(t, p.path("hash")))

	advice, _ := p.command("captf doctor -n launched guarded").Output()
	if !strings.Contains(string(advice), `/root --parallelism 3 --require-approval --var n="${TF_VAR_n?}"`) {
		t.Errorf("the doctor does not give the command of the Job:\n%s", advice)
	}

	p.write("kubeconfig", p.configMapAccess(p.server))
	p.env = append(p.env, "TF_VAR_kubeconfig="+p.path("kubeconfig"))
	const apply = "apply guarded -f root --var n=1"
	p.run(result.ExitPerson, "captf launch "+apply+" -n launched --dry-run")

	oldUIDs := p.remake(decode[[]corev1.ConfigMap](t, read(t, p.path("made.json"))))
	r := p.finish(result.ExitPerson, p.detach(apply+" --approve "+hash))
	for _, namesake := range []string{"kubernetes_config_map_v1.cut[0]", "kubernetes_config_map_v1.replaced"} {
		if !strings.Contains(r.Error.Tail, namesake) {
			t.Errorf("error = %+v, want a refusal of %s, which has another UID", r.Error, namesake)
		}
	}

	p.env = append(p.env, "TF_VAR_kubeconfig="+p.rewriting(oldUIDs))
	r = p.finish(0, p.detach(apply+" --approve "+hash))
	if r.Changes == nil || r.Changes.Add != 2 || r.Changes.Destroy != 2 {
		t.Errorf("changes = %+v, want both objects replaced", r.Changes)
	}
}

// remake creates the objects again. The API server chooses new UIDs, which the result turns into the old ones.
func (p person) remake(objects []corev1.ConfigMap) *strings.Replacer {
	var pairs []string
	for _, old := range objects {
		old.ResourceVersion = ""
		again, err := p.server.Clientset().CoreV1().ConfigMaps(old.Namespace).Create(p.t.Context(), &old, metav1.CreateOptions{})
		check(p.t, err)
		pairs = append(pairs, string(again.UID), string(old.UID))
	}
	return strings.NewReplacer(pairs...)
}

// rewriting returns the path of a kubeconfig with which the provider gets changed answers, of the same length.
func (p person) rewriting(change *strings.Replacer) string {
	forward := p.server.Forward(p.t)
	forward.ModifyResponse = func(answer *http.Response) error {
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		answer.Body = io.NopCloser(strings.NewReader(change.Replace(string(body))))
		return err
	}
	proxy := httptest.NewTLSServer(forward)
	p.t.Cleanup(proxy.Close)
	return kubetest.Redirect(p.t, p.path("kubeconfig"), proxy.URL, proxy.Certificate())
}
