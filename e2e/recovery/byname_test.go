//go:build matrix

package recovery

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The save of the first ConfigMap holds up the second, whose create then gets no answer, and so no receipt.
func TestCreateBehindASlowSaveIsAdoptedByItsName(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, configMaps("first", 1, "name", "a", "")+configMaps("second", 1, "name", "b", "depends_on = [kubernetes_config_map_v1.first]"))
		s.Env = append(s.Env, harness.Relayed...)
		s.Write(t, "slow.tf", `resource "time_sleep" "slow" { create_duration = "5m" }`) // so something is always under way
		var creates atomic.Int32
		var saveWaits, answerIsLost atomic.Bool
		saveEnds := make(chan struct{})
		s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			switch {
			case r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/configmaps") && creates.Add(1) == 2:
				server.ServeHTTP(httptest.NewRecorder(), r)
				answerIsLost.Store(true)
				<-r.Context().Done()
				return
			case creates.Load() == 1 && s.kube.WritesSecret(r):
				saveWaits.Store(true)
				select {
				case <-saveEnds:
				case <-t.Context().Done():
				}
			}
			server.ServeHTTP(w, r)
		})
		l := s.Start(t, "apply")
		l.Await(t, "a save waits", saveWaits.Load)
		time.Sleep(time.Second) // far longer than the journal batches changes
		l.Await(t, "the journal says that a create may begin", func() bool {
			runs := s.kube.Journal(t).Runs
			return len(runs) == 1 && runs[0].Busy && runs[0].SavesEach
		})
		close(saveEnds)
		l.Await(t, "the journal rests in the second create", func() bool {
			return answerIsLost.Load() && harness.RestsAt(s.kube.Journal(t), "kubernetes_config_map_v1.second[0]")
		})
		l.KillPod(t)

		if !testing.Short() { // the account may not list CustomResourceDefinitions, so nothing shows the object's age
			asked := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, "--target", "kubernetes_config_map_v1.second")...)
			if !strings.Contains(asked.Stderr, "got no list") {
				t.Errorf("want the reason for the missing age\n%s", asked)
			}
		}
		o := s.Must(t, 0, "apply", s.nextJob(t, "--adopt-by-name", "--target", "kubernetes_config_map_v1.second")...)
		wantRecovery(t, o, result.Recovery{Found: 1})
		harness.CheckText(t, o.Stderr, []string{"only because it has the planned name", "id=" + s.kube.Object.Namespace + "/b-0"})
		s.wantConverged(t, 2)
	})
}

func TestManifestIsAdoptedByItsName(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		s := newSite(t, runtime, heldManifest)
		s.allowStatus(t)
		var answerIsLost atomic.Bool
		s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
			creates := r.Method == http.MethodPatch && !r.URL.Query().Has("dryRun") && !answerIsLost.Load()
			if !creates {
				server.ServeHTTP(w, r)
				return
			}
			server.ServeHTTP(httptest.NewRecorder(), r)
			answerIsLost.Store(true)
			<-r.Context().Done()
		})
		l := s.Start(t, "apply")
		l.AwaitLong(t, "the journal rests in the create", func() bool {
			return answerIsLost.Load() && harness.RestsAt(s.kube.Journal(t), "kubernetes_manifest.held")
		})
		l.KillPod(t)
		uid := func() types.UID {
			held, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).Get(t.Context(), "held", metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			return held.UID
		}
		made := uid()

		s.Must(t, result.ExitPerson, "apply", s.nextJob(t)...)
		o := s.Must(t, 0, "apply", "--adopt-by-name")
		harness.CheckText(t, o.Stderr, []string{"only because it has the planned name"})
		harness.WantChanges(t, s.Must(t, 0, "apply"), result.Changes{})
		if uid() != made {
			t.Errorf("the object was replaced\n%s", o)
		}
	})
}
