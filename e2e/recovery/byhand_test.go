//go:build matrix

package recovery

import (
	"bytes"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestImportByHandSettlesTheJournal(t *testing.T) {
	s := newSite(t, tools.Default(t, "terraform").Runtime, configMaps("named", 1, "name", "a", ""))
	s.killAt(t, "kubernetes_config_map_v1.named", "--checkpoint=false")
	for id := range s.world(t) {
		o := s.Must(t, 0, "exec", append(s.nextJob(t, "--backed-up"), "--", "import", "kubernetes_config_map_v1.named[0]", id)...)
		wantRecovery(t, o, result.Recovery{})
	}
	o := s.Must(t, 0, "apply")
	wantRecovery(t, o, result.Recovery{})
	harness.WantChanges(t, o, result.Changes{})
	s.wantConverged(t, 1)
}

// provisioned has a logical resource that Terraform saves as complete while its provisioner is still running, because
// another resource ends meanwhile. Each provisioner writes a line to the file log.
const provisioned = `
variable "files" {}
resource "terraform_data" "slow" {
  input = var.files
  provisioner "local-exec" { command = "cd ${var.files}; echo create >>log; [ -e go ] || exec sleep 300" }
  provisioner "local-exec" {
    when    = destroy
    command = "echo destroy >>${self.input}/log"
  }
}
resource "terraform_data" "quick" {
  provisioner "local-exec" { command = "until [ -e ${var.files}/log ]; do sleep 0.1; done" }
}
resource "terraform_data" "dependent" { triggers_replace = terraform_data.slow.id }
`

func TestWhoMayHaveFinishedAKilledProvisioner(t *testing.T) {
	t.Parallel()
	killPod := func(t *testing.T, l *harness.Live) { l.KillPod(t) }
	for name, tt := range map[string]struct {
		kill  func(*testing.T, *harness.Live)
		retry func(*testing.T, *site)
		log   string
	}{
		"an apply by hand": {killPod, func(t *testing.T, s *site) {
			s.finishByHand(t)
			before := string(s.kube.State(t))
			o := s.Must(t, result.ExitPerson, "apply", shippedFlags...)
			if string(s.kube.State(t)) != before || !strings.Contains(o.Stdout, "taint terraform_data.slow") {
				t.Errorf("want a question, and the same state\n%s", o)
			}
			harness.WantChanges(t, s.Must(t, 0, "destroy"), result.Changes{Destroy: 3})
		}, "create destroy"},
		"a release by hand": {func(t *testing.T, l *harness.Live) {
			k := l.F.Backend.(*harness.Kubernetes)
			l.Await(t, "the journal has the checkpoint's version", func() bool {
				return k.Journal(t).Runs[0].Trusted.Serial == tfstate.ReadHeader(bytes.NewReader(k.State(t))).Serial
			})
			l.KillPod(t)
		}, func(t *testing.T, s *site) {
			s.kube.Release(t, s.kube.Holder(t))
			s.Must(t, 0, "apply", shippedFlags...)
		}, "create create"},
		"a plan, a check and a refresh": {killPod, func(t *testing.T, s *site) {
			s.Must(t, 0, "plan", s.nextJob(t)...)
			s.Must(t, 0, "drift")
			s.Write(t, "output.tf", `output "new" { value = "so that the refresh writes the state" }`)
			s.Must(t, 0, "refresh")
			s.Must(t, 0, "apply", shippedFlags...)
		}, "create create"},
		"only the runtime is killed": {func(t *testing.T, l *harness.Live) {
			l.Child(t, "apply").Kill(t)
			l.Finish(t)
		}, func(t *testing.T, s *site) { s.Must(t, 0, "apply", shippedFlags...) }, "create create"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, k := harness.ClusterFixture(t, tools.Default(t, "terraform").Runtime)
			f.Write(t, "main.tf", provisioned)
			l := f.Start(t, "apply", "--checkpoint")
			l.Says(t, "terraform_data.quick: Creation complete")
			l.Await(t, "both are saved", func() bool {
				return len(harness.ParseState(t, k.State(t)).Addresses()) == 2 && harness.RestsAt(k.Journal(t), "terraform_data.slow")
			})
			tt.kill(t, l)
			harness.Overwrite(t, f.Files+"/go", "")
			tt.retry(t, &site{f, k})
			log, err := os.ReadFile(f.Files + "/log")
			if got := strings.Join(strings.Fields(string(log)), " "); err != nil || got != tt.log {
				t.Errorf("the provisioners have run as %q (%v), want %q", got, err, tt.log)
			}
		})
	}
}

// The kill comes after the delete, and before the create has reached the API server. Somebody else then makes the
// object. After that, an apply with plain Terraform changes nothing, and neither may the runner's.
func TestReplacementThatKeepsItsNameIsFinishedBySomebodyElse(t *testing.T) {
	t.Parallel()
	const at = "kubernetes_config_map_v1.named[0]"
	root := `variable "release" { default = "one" }` + "\n" + `resource "terraform_data" "release" { input = var.release }` +
		configMaps("named", 1, "name", "a", "lifecycle { replace_triggered_by = [terraform_data.release] }")
	for name, finish := range map[string]func(*testing.T, *site){
		"by hand": func(t *testing.T, s *site) { s.finishByHand(t, secondRelease...) },
		// The recovery finds nothing, but cannot be sure of that with other inputs. So it asks, or keeps the entry.
		"by a retry that is told to go on, and fails later": func(t *testing.T, s *site) {
			s.Write(t, "fails.tf", `resource "terraform_data" "fails" {
  depends_on = [kubernetes_config_map_v1.named]
  provisioner "local-exec" { command = "false" }
}`)
			s.Must(t, result.ExitPerson, "apply", s.nextJob(t, secondRelease...)...)
			s.Must(t, result.ExitFailed, "apply", append(secondRelease, "--on-unknown=continue")...)
			s.Write(t, "fails.tf", "")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime, root)
				var holds, isHeld atomic.Bool
				s.intercept(t, func(w http.ResponseWriter, r *http.Request, server http.Handler) {
					if r.Method == http.MethodPost && strings.HasSuffix(r.URL.Path, "/configmaps") && holds.Swap(false) {
						isHeld.Store(true)
						<-t.Context().Done()
						return
					}
					server.ServeHTTP(w, r)
				})
				s.Must(t, 0, "apply")
				holds.Store(true)
				l := s.Start(t, "apply", append(secondRelease, "--checkpoint")...)
				l.Await(t, "the journal rests in the create", func() bool { return isHeld.Load() && harness.RestsAt(s.kube.Journal(t), at) })
				l.KillPod(t)
				finish(t, s)
				uid := func() string {
					o, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).Get(t.Context(), "a-0", metav1.GetOptions{})
					must(t, err)
					return string(o.UID)
				}
				made := uid()

				o := s.Must(t, 0, "apply", append(secondRelease, shippedFlags...)...)
				if uid() != made || !strings.Contains(o.Stderr, "which it keeps") {
					t.Errorf("want that the object stays\n%s", o)
				}
				s.wantConverged(t, 1)
			})
		})
	}
}
