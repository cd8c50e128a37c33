//go:build matrix

package cloud

import (
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shared has three creates for each case, whose name says where and when a colleague makes the object, and with which values.
const shared = `
variable "old" { type = string }
variable "cases" { type = set(string) }
resource "kubernetes_namespace_v1" "new" {
  metadata { name = "${var.old}-new" }
}
locals { namespaces = { for c in var.cases : c => startswith(c, "new") ? kubernetes_namespace_v1.new.metadata[0].name : var.old } }
resource "kubernetes_secret_v1" "fixed" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = each.key
  }
  data = { value = "same" }
}
resource "kubernetes_secret_v1" "by_kubectl" {
  metadata {
    namespace = var.old
    name      = "kubectl-during-same"
  }
  data = { value = "same" }
}
resource "kubernetes_secret_v1" "binary" {
  metadata {
    namespace = var.old
    name      = "binary-during-other"
  }
  binary_data = { value = base64encode("same") }
}
resource "kubernetes_secret_v1" "generated" {
  for_each = local.namespaces
  metadata {
    namespace     = each.value
    generate_name = "${each.key}-"
  }
  data = { value = "same" }
}
resource "helm_release" "a" {
  for_each  = local.namespaces
  namespace = each.value
  name      = each.key
  chart     = "./chart"
  values    = ["value: same"]
}`

// holdSecrets adds a webhook that never admits a Secret of a ServiceAccount in these namespaces, and passes each on.
func (s *site) holdSecrets(t *testing.T, namespaces ...string) <-chan corev1.Secret {
	held := make(chan corev1.Secret, 100)
	hook := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var review struct {
			Request struct{ Object corev1.Secret }
		}
		body, _ := io.ReadAll(r.Body)
		if json.Unmarshal(body, &review) == nil && review.Request.Object.Name != "probe" {
			held <- review.Request.Object
			<-r.Context().Done()
		}
	}))
	t.Cleanup(func() { hook.CloseClientConnections(); hook.Close() })
	client := s.kube.Server.Clientset()
	_, err := client.AdmissionregistrationV1().ValidatingWebhookConfigurations().Create(t.Context(), &admissionv1.ValidatingWebhookConfiguration{
		Name: namespaces[0],
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: "slow.example.test", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone), TimeoutSeconds: new(int32(30)),
			ClientConfig:      admissionv1.WebhookClientConfig{URL: &hook.URL, CABundle: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: hook.Certificate().Raw})},
			NamespaceSelector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: corev1.LabelMetadataName, Operator: "In", Values: namespaces}}},
			MatchConditions:   []admissionv1.MatchCondition{{Name: "ours", Expression: `request.dryRun || "system:serviceaccounts" in request.userInfo.groups`}},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create},
				APIGroups:  []string{""}, APIVersions: []string{"v1"}, Resources: []string{"secrets"},
			}},
		}},
	}, metav1.CreateOptions{})
	must(t, err)
	harness.Until(t, "the webhook is in force", func() bool {
		_, err := client.CoreV1().Secrets(namespaces[0]).Create(t.Context(), &corev1.Secret{Name: "probe"}, metav1.CreateOptions{DryRun: []string{"All"}})
		return err != nil
	})
	return held
}

// The colleague uses the same provider, except for one Secret. Helm sends no create if a release exists, so an earlier release is backdated.
func TestColleaguesObjectsBehindAWebhook(t *testing.T) {
	s := newState(t, tools.EitherRuntime(t)[0].Name, shared)
	s.useCluster(t)
	old := s.kube.Server.Namespace(t)
	cases := []string{"old-never", "new-never"}
	for _, c := range []string{"old-before", "old-during", "old-after", "new-during", "new-after"} {
		cases = append(cases, c+"-same", c+"-other")
	}
	s.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"old": %q, "cases": ["%s"]}`, old, strings.Join(cases, `", "`)))
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/all.yaml", `{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{.Release.Name}}"}}`)
	create := func(secret corev1.Secret) {
		manager := map[bool]string{true: "kubectl-create", false: "HashiCorp"}[strings.HasPrefix(secret.Name, "kubectl")]
		_, err := s.kube.Server.Clientset().CoreV1().Secrets(secret.Namespace).Create(t.Context(), &secret, metav1.CreateOptions{FieldManager: manager})
		must(t, err)
	}
	for _, value := range []string{"same", "other"} {
		data := map[string]string{"value": value}
		create(corev1.Secret{Namespace: old, Name: "old-before-" + value, StringData: data})
		create(corev1.Secret{Namespace: old, GenerateName: "old-before-" + value + "-", StringData: data})
	}
	create(corev1.Secret{Namespace: old, Name: "bystander", StringData: map[string]string{"value": planted}})

	held := s.holdSecrets(t, old, old+"-new")
	l := s.Start(t, "apply", "--parallelism", "50")
	l.AwaitLong(t, "all creates are held", func() bool { return len(held) == 3*len(cases)+2 })
	var ours []corev1.Secret
	for len(held) > 0 {
		ours = append(ours, <-held)
	}
	imitate := func(part string, at time.Time) {
		for _, secret := range ours {
			if !strings.Contains(secret.Name, part) {
				continue
			}
			value := map[bool]string{true: "same", false: "other"}[strings.Contains(secret.Name, "same")]
			secret.UID, secret.ManagedFields, secret.StringData = "", nil, map[string]string{"value": value}
			create(secret)
			if revision, isRelease := strings.CutPrefix(secret.Name, "sh.helm.release.v1."); isRelease {
				releases := &helmSite{site: s, namespace: secret.Namespace}
				releases.forge(t, revision, `"value":"same"`, `"value":"`+value+`"`)
				releases.forge(t, revision, `_deployed":"[^"]+`, `_deployed":"`+at.Format(time.RFC3339))
			}
		}
	}
	imitate("v1.old-before", time.Now().Add(-5*time.Minute))
	imitate("during", time.Now())
	made := time.Now()
	l.Await(t, "the journal is written again", func() bool { return s.kube.Journal(t).Runs[0].LastWrite.After(made) })
	l.KillPod(t)
	time.Sleep(3 * time.Second) // the allowance for clocks, which round down
	imitate("after", time.Now())

	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, "--on-unknown=stop", "--debug-log", s.Files+"/log")...)
	taken := []string{ // docs/guarantees.md and docs/reference/exceptions.md name these
		`helm_release.a["new-during-same"]`, `helm_release.a["old-during-same"]`, `kubernetes_secret_v1.generated["new-during-same"]`,
		`kubernetes_secret_v1.fixed["new-during-same"]`, `kubernetes_secret_v1.fixed["new-after-same"]`, `kubernetes_secret_v1.fixed["old-during-same"]`,
	}
	var open []string
	want := []string{"kubernetes_secret_v1.by_kubectl", "kubernetes_secret_v1.binary"}
	for _, c := range cases[2:] {
		for _, resource := range []string{"helm_release.a", "kubernetes_secret_v1.fixed", "kubernetes_secret_v1.generated"} {
			want = append(want, fmt.Sprintf("%s[%q]", resource, c))
		}
	}
	for _, e := range s.kube.Journal(t).Runs[0].Entries {
		open = append(open, e.Address)
	}
	slices.Sort(want)
	slices.Sort(open)
	if diff := cmp.Diff(without(want, taken), open); diff != "" || strings.Count(o.Stdout, " --import ") != len(open) || o.Result.Recovery.Found != len(taken) {
		t.Errorf("want a question with a candidate for each (-want +got):\n%s\n%s", diff, o)
	}
	if !strings.Contains(o.Stdout, "by_kubectl: nothing proves that the killed run made it; its field managers") || strings.Contains(o.Stdout, "age unknown") {
		t.Errorf("want the age of each candidate, and the doubt about kubectl's\n%s", o)
	}
	log, err := os.ReadFile(s.Files + "/log")
	must(t, err)
	if all := string(log) + o.String(); strings.Contains(all, planted) || strings.Contains(all, base64.StdEncoding.EncodeToString([]byte(planted))) {
		t.Error("a log has a Secret that was only listed")
	}
}
