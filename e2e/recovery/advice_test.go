//go:build matrix

package recovery

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/result"
)

// The kill leaves an object without a receipt. The retry then lacks the instance, and the provider may not list.
func TestAdviceOfEachQuestionLeadsToTheEnd(t *testing.T) {
	t.Parallel()
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		const at = "kubernetes_config_map_v1.named[0]"
		s := newSite(t, runtime, `variable "n" { default = 1 }`+strings.Replace(configMaps("named", 1, "name", "a", ""), "count = 1", "count = var.n", 1))
		var answerIsLost atomic.Bool
		s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/configmaps") {
				server.ServeHTTP(httptest.NewRecorder(), r)
				answerIsLost.Store(true)
				<-r.Context().Done()
				return
			}
			server.ServeHTTP(w, r)
		})
		l := s.Start(t, "apply")
		l.Await(t, "the journal rests in the create", func() bool { return answerIsLost.Load() && harness.RestsAt(s.kube.Journal(t), at) })
		l.KillPod(t)
		asks := func(text, op string, flags ...string) {
			t.Helper()
			o := s.Must(t, result.ExitPerson, op, flags...)
			harness.CheckText(t, o.Result.Error.Tail, []string{text})
		}

		asks(advice.Undeclared, "apply", s.nextJob(t, "--var", "n=0")...)
		asks(advice.ListRights, "recover")
		s.allowStatus(t)
		s.Must(t, 0, "recover")
		harness.WantChanges(t, s.Must(t, 0, "apply", "--var", "n=0"), result.Changes{Destroy: 1})
		s.wantConverged(t, 0)
	})
}

// A runtime refuses the import of the finished create's ID, in words that no release promises.
func TestImportToAnInstanceThatTheRootLacks(t *testing.T) {
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, release.Runtime, configMaps("named", 1, "name", "a", ""))
			s.killAt(t, "kubernetes_config_map_v1.named")
			s.Write(t, "main.tf", configMaps("named", 0, "name", "a", ""))
			o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
			harness.CheckText(t, o.Result.Error.Tail, []string{advice.Undeclared})
			harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--import", "kubernetes_config_map_v1.named[0]="+s.kube.Object.Namespace+"/a-0")
			harness.CheckText(t, s.Must(t, result.ExitPerson, "apply").Result.Error.Tail, []string{advice.Undeclared})
		})
	}
}
