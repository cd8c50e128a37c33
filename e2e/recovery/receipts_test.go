//go:build matrix

package recovery

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// atRest reports whether the journal is up to date, and has so many receipts.
func (s *site) atRest(t *testing.T, receipts int) bool {
	j := s.kube.Journal(t)
	return len(j.Runs) > 0 && !j.Runs[0].Busy && len(j.Runs[0].Receipts) == receipts
}

const planted = "hunter2hunter2"

// unfinished has a ConfigMap whose name the server picks, and whose create does not end until the file done exists.
func (s *site) unfinished(t *testing.T) (finish func()) {
	s.Write(t, "main.tf", fmt.Sprintf(`
resource "kubernetes_config_map_v1" "picked" {
  count = 1
  metadata {
    namespace     = local.namespace
    generate_name = "a-"
  }
  data = { address = "kubernetes_config_map_v1.picked[0]", secret = sensitive(upper(%q)) }
  provisioner "local-exec" { command = "[ -e %s/done ] || sleep 300" }
}`, planted, s.Files))
	return func() { harness.Overwrite(t, s.Files+"/done", "") }
}

// The log's format is not promised, so every release has to show that it passes it on.
func TestReceiptOfEachRelease(t *testing.T) {
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, release.Runtime, "")
			finish := s.unfinished(t)
			if release.String() == "terraform-1.5.7" {
				finish()
				if o := s.Must(t, 0, "apply"); o.Result.Receipts != result.ReceiptsOff {
					t.Errorf("receipts: %q", o.Result.Receipts)
				}
				return
			}
			l := s.Start(t, "apply")
			l.Await(t, "the create is accepted", func() bool { return s.atRest(t, 1) })
			l.KillPod(t)
			kept, _ := json.Marshal(s.kube.Journal(t))
			_ = filepath.WalkDir(s.Dir, func(path string, d fs.DirEntry, _ error) error {
				if d != nil && d.Type().IsRegular() {
					content, _ := os.ReadFile(path)
					kept = append(kept, content...)
				}
				return nil
			})
			if all := string(kept) + l.Stdout.String() + l.Stderr.String(); strings.Contains(all, strings.ToUpper(planted)) || strings.Contains(all, "[DEBUG]") {
				t.Errorf("the log, or a secret from it, is kept or shown:\n%s", all)
			}
			wantRecovery(t, s.Must(t, 0, "recover", s.nextJob(t)...), result.Recovery{Found: 1})
			s.wantConverged(t, 1)
		})
	}
}

func TestPlanAfterAKillNamesTheRecovery(t *testing.T) {
	s := newSite(t, tools.Default(t, "terraform").Runtime, "")
	finish, key := s.unfinished(t), s.PlanKey(t)
	l := s.Start(t, "apply", "--debug-log", s.Files+"/debug.log")
	l.Await(t, "the create is accepted", func() bool { return s.atRest(t, 1) })
	l.KillPod(t)
	finish()
	if log, _ := os.ReadFile(s.Files + "/debug.log"); !strings.Contains(string(log), "tf_http_res_status_code=201") {
		t.Errorf("the debug log lacks the answer:\n%s", log)
	}
	first := s.Must(t, 0, "plan", s.nextJob(t, "--plan-key-file", key)...)
	if first.Result.Plan.Hash != "" || !first.Result.Recovery.Due || !strings.Contains(first.Stderr, "run the operation recover") {
		t.Errorf("want no hash, and the name of the operation\n%s", first)
	}
	recovered := s.Must(t, 0, "recover")
	if r := recovered.Result.Recovery.Resources; len(r) != 1 || !r[0].Tainted || recovered.Result.Changes != nil {
		t.Errorf("want one tainted object, and no change\n%s", recovered)
	}
	hash := s.Must(t, 0, "plan", "--plan-key-file", key).Result.Plan.Hash
	if o := s.Must(t, 0, "apply", "--plan-key-file", key, "--expect-plan", hash); o.Result.Receipts != result.ReceiptsOn {
		t.Errorf("receipts: %q", o.Result.Receipts)
	}
	s.wantConverged(t, 1)
}

// slowAdmission makes the API server wait for a webhook before it creates a ConfigMap in the site's namespace.
// It returns whether one is waiting.
func (s *site) slowAdmission(t *testing.T) (waiting *atomic.Bool) {
	waiting = new(atomic.Bool)
	var active atomic.Bool
	hook := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		review, _ := io.ReadAll(r.Body)
		active.Store(true)
		if !strings.Contains(string(review), `"dryRun":true`) {
			waiting.Store(true)
			<-r.Context().Done()
		}
	}))
	t.Cleanup(func() { hook.CloseClientConnections(); hook.Close() })
	client, namespace := s.kube.Server.Clientset(), s.kube.Object.Namespace
	_, err := client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Create(t.Context(), &admissionv1.ValidatingWebhookConfiguration{
		Name: namespace,
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: "slow.example.test", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone), TimeoutSeconds: new(int32(30)),
			ClientConfig:      admissionv1.WebhookClientConfig{URL: &hook.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: hook.Certificate().Raw})},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: namespace}},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create},
				APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"configmaps"},
			}},
		}},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	harness.Until(t, "the webhook is in force", func() bool {
		_, _ = client.CoreV1().ConfigMaps(namespace).Create(t.Context(), &corev1.ConfigMap{Name: "probe"}, metav1.CreateOptions{DryRun: []string{"All"}})
		return active.Load()
	})
	return waiting
}

func TestForeignObjectBehindASlowWebhook(t *testing.T) {
	s := newSite(t, tools.Default(t, "tofu").Runtime, configMaps("named", 1, "name", "a", ""))
	theirs := &corev1.ConfigMap{Name: "a-0", Data: map[string]string{"address": "theirs"}}
	if _, err := s.kube.Server.Clientset().CoreV1().ConfigMaps(s.kube.Object.Namespace).Create(t.Context(), theirs, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	waiting := s.slowAdmission(t)
	l := s.Start(t, "apply")
	l.Await(t, "the create waits", func() bool {
		return waiting.Load() && harness.RestsAt(s.kube.Journal(t), "kubernetes_config_map_v1.named[0]")
	})
	l.KillPod(t)
	for _, op := range []string{"apply", "destroy"} {
		s.Must(t, result.ExitPerson, op, s.nextJob(t)...)
		if got := s.world(t)[s.kube.Object.Namespace+"/a-0"]; got != "theirs" || len(s.stored(t)) > 0 {
			t.Errorf("after the %s, the ConfigMap says %q, and the state has %v", op, got, s.stored(t))
		}
	}
}

func TestWithoutReceiptsAPersonIsAsked(t *testing.T) {
	s := newSite(t, tools.Default(t, "tofu").Runtime, configMaps("named", 1, "name", "a", `provisioner "local-exec" { command = "echo log=[$TF_LOG]; sleep 300" }`))
	l := s.Start(t, "apply", "--receipts=false")
	l.Says(t, "log=[]")
	l.Await(t, "the create has begun", func() bool { return harness.RestsAt(s.kube.Journal(t), "kubernetes_config_map_v1.named[0]") })
	if got := l.Partial().Receipts; got != result.ReceiptsOff {
		t.Errorf("receipts: %q", got)
	}
	l.KillPod(t)
	o := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
	harness.RecoverAsTold(t, o.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--import", "kubernetes_config_map_v1.named[0]="+s.kube.Object.Namespace+"/a-0")
	s.Must(t, 0, "destroy")
	s.wantConverged(t, 0)
}

// A provisioner floods the log while the runner dies. If that left no room for the runtime's lines, the lock would stay.
func TestRuntimeEndsWithoutTheReaderOfItsLog(t *testing.T) {
	s := newSite(t, tools.Default(t, "tofu").Runtime, configMaps("named", 1, "name", "a", "")+`
resource "terraform_data" "flood" {
  depends_on = [kubernetes_config_map_v1.named]
  provisioner "local-exec" { command = "exec 3<>$(readlink /proc/$PPID/fd/* | grep ^/dev/pts/); echo flooding; head -c 100000000000 /dev/zero >&3" }
}`)
	l := s.Start(t, "apply")
	l.Says(t, "(local-exec): flooding")
	l.Signal(t, syscall.SIGKILL)
	harness.Until(t, "the runtime has ended", func() bool { return len(harness.ProcessesIn(s.Dir)) == 0 })
	if id := s.kube.Holder(t); id != "" || len(s.stored(t)) != 1 {
		t.Errorf("the lock is %q, and the state has %v", id, s.stored(t))
	}
}
