//go:build e2e

package cluster

import (
	"context"
	"strconv"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// generatedRoot has ConfigMaps whose names the server picks, so a repeated create leaves a second object.
const generatedRoot = `
variable "namespace" {}
variable "n" { default = 3 }

resource "kubernetes_config_map_v1" "generated" {
  count = var.n
  metadata {
    namespace     = var.namespace
    generate_name = "generated-"
    labels        = { planned = "generated" }
  }
}
`

const heldLine = "no further change begins until the run can record it"

// newGenerated puts that root in the place of root.yaml, and lets the Jobs manage ConfigMaps.
func newGenerated(t *testing.T) *subject {
	s := newKubernetesRoot(t, generatedRoot)
	s.kubectl(t, "create", "role", "maps", "--resource=configmaps", "--verb=get,list,create,delete")
	s.kubectl(t, "create", "rolebinding", "maps", "--role=maps", "--serviceaccount="+s.object.Namespace+":captf-runner")
	return s
}

func (s *subject) wantGenerated(t *testing.T, want int) {
	t.Helper()
	if made := strings.Fields(s.kubectl(t, "get", "configmaps", "-l", "planned", "-o", "name")); len(made) != want {
		t.Errorf("the objects %v exist, want %d\n%s", made, want, s.logs(t))
	}
}

// failWrites makes the API server answer with 500 to the writes of the namespace's Secrets and Leases for which a CEL
// expression holds, until mend is called. name is that of one such Secret. The server asks a webhook on loopback where nothing listens.
func (s *subject) failWrites(t *testing.T, name, expression string) (mend func()) {
	t.Helper()
	webhooks := s.client.AdmissionregistrationV1().ValidatingWebhookConfigurations()
	made, err := webhooks.Create(t.Context(), &admissionv1.ValidatingWebhookConfiguration{
		GenerateName: s.object.Namespace + "-",
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: "away.example.test", AdmissionReviewVersions: []string{"v1"}, SideEffects: new(admissionv1.SideEffectClassNone),
			ClientConfig:      admissionv1.WebhookClientConfig{URL: new("https://127.0.0.1:1")},
			NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"kubernetes.io/metadata.name": s.object.Namespace}},
			MatchConditions:   []admissionv1.MatchCondition{{Name: "chosen", Expression: expression}},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
				APIGroups:  []string{"*"}, APIVersions: []string{"*"}, Resources: []string{"secrets", "leases"},
			}},
		}},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	mend = func() { _ = webhooks.Delete(context.Background(), made.Name, metav1.DeleteOptions{}) }
	t.Cleanup(mend)
	poll(t, "the failure of a write", func(context.Context) (bool, error) {
		_, err := tryKubectl(t, "-n", s.object.Namespace, "create", "secret", "generic", name, "--dry-run=server")
		return err != nil, nil
	})
	return mend
}

func TestPlainJobChangesNothingUnderAFullQuota(t *testing.T) {
	t.Parallel()
	s := newGenerated(t)
	s.succeeds(t, s.applyExample(t, "first", fromMirror, withCount(0)))
	s.kubectl(t, "create", "quota", "full", "--hard=secrets=0")
	s.kubectl(t, "wait", "--for=jsonpath={.status.used.secrets}", "quota/full")

	job := s.applyExample(t, "demo-apply", fromMirror, withCount(3))
	s.kubectl(t, "wait", "--for=condition=Failed", "--timeout=3m", "job/"+job.Name)
	pod := s.pods.of(job.Name)[0]
	if end := terminated(pod); end == nil || end.ExitCode != result.ExitFailed || !strings.Contains(end.Message, "raise the quota") {
		t.Errorf("the runner has ended with %+v\n%s", end, s.logs(t))
	}
	s.wantGenerated(t, 0)
	s.captfSays(t, "lock show demo", "Free")

	s.kubectl(t, "delete", "quota", "full")
	s.succeeds(t, s.applyExample(t, "again", fromMirror, withCount(3)))
	s.wantGenerated(t, 3)
}

func withCount(n int) func(*batchv1.JobSpec) {
	return func(job *batchv1.JobSpec) {
		runner := &job.Template.Spec.Containers[0]
		runner.Args = append(runner.Args, "--var=n="+strconv.Itoa(n))
	}
}

// The API server is away for the runner from its first record on, but not for the provider, which stands for a cloud.
func TestPlainJobEvictedWhileItsAPIServerIsAwayMakesNothingTwice(t *testing.T) {
	t.Parallel()
	s := newGenerated(t)
	journal := naming.JournalSecret(s.suffix)
	mendJournal := s.failWrites(t, journal, "object.metadata.name == "+strconv.Quote(journal))
	job := s.applyExample(t, "demo-apply", fromMirror, defaultGrace)
	pod := s.pod(t, job)
	poll(t, "the hold", func(context.Context) (bool, error) {
		log, _ := tryKubectl(t, "-n", s.object.Namespace, "logs", pod) // it fails until the container has started
		return strings.Contains(log, heldLine), nil
	})
	mendAll := s.failWrites(t, "any", "true")
	s.evictPod(t, job)
	poll(t, "the end of the evicted pod", func(context.Context) (bool, error) { return terminated(s.pods.all()[pod]) != nil, nil })
	mendJournal()
	mendAll()
	s.succeeds(t, job)
	s.wantGenerated(t, 3)
	s.captfSays(t, "lock show demo", "Free")
}
