//go:build integration

package launch

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/naming"
)

const crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

// defined is an applied object that exists in the API server, with a finalizer, and has a CRD of its own.
type defined struct {
	*managed
	api   rest.Interface
	group string
}

func define(t *testing.T) defined {
	m := manage(t)
	d := defined{m, m.client.Discovery().RESTClient(), m.object.id.Namespace + ".x.io"}
	m.object.id.Kind = naming.KindOf(d.group+"/v1", "Workspace")
	m.kubelet.Object = m.object.id
	m.spec.Owner.APIVersion = d.group + "/v1"
	m.must(d.post(crds, `{"metadata": {"name": "workspaces.%[1]s"}, "spec": {"group": %[1]q, "scope": "Namespaced",
		"names": {"kind": "Workspace", "plural": "workspaces"},
		"versions": [{"name": "v1", "served": true, "storage": true, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}`))
	d.await("the kind", func() bool {
		groups, _ := d.api.Get().AbsPath("/apis").DoRaw(m.Context())
		return strings.Contains(string(groups), d.group) && d.get("/apis/"+d.group+"/v1") == nil
	})
	m.must(d.post(d.objects(), `{"apiVersion": "%s/v1", "kind": "Workspace", "metadata": {"name": "worker", "finalizers": ["x.io/destroy"]}}`))
	m.run(naming.Apply, jobtest.Succeeded)
	m.comesTo(ReasonDone)
	m.spec.Schedule.Deleting = true
	return d
}

func (d defined) objects() string {
	return "/apis/" + d.group + "/v1/namespaces/" + d.object.id.Namespace + "/workspaces"
}

// post creates an object. The group is the argument of its format.
func (d defined) post(path, format string) error {
	return d.api.Post().AbsPath(path).Body(fmt.Appendf(nil, format, d.group)).Do(d.Context()).Error()
}

func (d defined) get(path string) error { return d.api.Get().AbsPath(path).Do(d.Context()).Error() }

func (d defined) await(what string, done func() bool) {
	d.Helper()
	err := wait.PollUntilContextTimeout(d.Context(), 20*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) { return done(), nil })
	if err != nil {
		d.Fatalf("waited in vain for %s", what)
	}
}

func (d defined) deleteCRD() {
	d.must(d.api.Delete().AbsPath(crds, "workspaces."+d.group).Do(d.Context()).Error())
	d.await("the object's deletion", func() bool {
		object, _ := d.api.Get().AbsPath(d.objects(), "worker").DoRaw(d.Context())
		return strings.Contains(string(object), "deletionTimestamp")
	})
}

// awaitRefusal waits until the API server refuses a new object with these words.
func (d defined) awaitRefusal(words string) {
	d.await(words, func() bool {
		return strings.Contains(fmt.Sprint(d.post(d.objects(), `{"apiVersion": "%s/v1", "kind": "Workspace"}`)), words)
	})
}

func TestDeletionWithTheCRDKeeps(t *testing.T) {
	t.Parallel()
	for _, policy := range []Deletion{DeletionDestroy, DeletionReview} {
		t.Run(string(policy), func(t *testing.T) {
			d := define(t)
			d.spec.Schedule.OnDelete = policy
			d.deleteCRD()
			if !d.comesTo(ReasonKept).Gone || d.owners() > 0 {
				t.Fatalf("the object stays, or %d owner references do", d.owners())
			}

			d.must(d.api.Patch(types.MergePatchType).AbsPath(d.objects(), "worker").Body([]byte(`{"metadata": {"finalizers": null}}`)).Do(d.Context()).Error())
			d.await("the CRD to go", func() bool {
				groups, err := d.api.Get().AbsPath("/apis").DoRaw(d.Context())
				return absent.Is(d.get(crds+"/workspaces."+d.group)) && err == nil && !strings.Contains(string(groups), d.group)
			})
			d.comesTo(ReasonKept) // a stale cache still has the object
		})
	}
}

func TestDeletionWithoutTheCRD(t *testing.T) {
	t.Parallel()
	t.Run("destroys", func(t *testing.T) { define(t).starts(naming.Destroy) })
	t.Run("destroys although a webhook fails on the dry run", func(t *testing.T) {
		d := define(t)
		untrusted := kubetest.Shared(t).Config().Host // the webhook lacks its certificate authority
		_, err := d.client.AdmissionregistrationV1().MutatingWebhookConfigurations().Create(d.Context(), &admissionv1.MutatingWebhookConfiguration{
			Name: d.group,
			Webhooks: []admissionv1.MutatingWebhook{{
				Name: d.group, ClientConfig: admissionv1.WebhookClientConfig{URL: &untrusted},
				SideEffects: new(admissionv1.SideEffectClassNone), AdmissionReviewVersions: []string{"v1"},
				Rules: []admissionv1.RuleWithOperations{{
					Operations: []admissionv1.OperationType{admissionv1.Create},
					APIGroups:  []string{d.group}, APIVersions: []string{"*"}, Resources: []string{"*"},
				}},
			}},
		}, metav1.CreateOptions{})
		d.must(err)
		d.awaitRefusal("webhook")
		d.run(naming.Destroy, jobtest.Failed)
		d.deleteCRD()
		d.comesTo(ReasonKept) // the webhook does not hide the CRD's deletion
	})
	t.Run("blames a namespace that is being deleted", func(t *testing.T) {
		d := define(t)
		d.must(d.client.CoreV1().Namespaces().Delete(d.Context(), d.object.id.Namespace, metav1.DeleteOptions{}))
		d.awaitRefusal("being terminated")
		d.comesTo(ReasonNamespaceTerminating)
	})
	t.Run("waits for the right to create", func(t *testing.T) {
		d := define(t)
		namespace := d.object.id.Namespace
		config, err := clientcmd.BuildConfigFromFlags("", kubetest.Shared(t).Kubeconfig(t, namespace, kubetest.ManifestRules(t, "launch.yaml")["captf-launch"]))
		d.must(err)
		config.QPS = -1
		d.launcher.Clients = NewClients(kubernetes.NewForConfigOrDie(config), namespace)
		status, err := d.launcher.Reconcile(d.Context(), d.spec)
		if err == nil || len(d.jobs()) != 1 || status.Gone {
			t.Fatalf("error %v, %d Jobs, gone %t", err, len(d.jobs()), status.Gone)
		}
		d.conditions = status.Conditions
		d.shows(ConditionReady, "False "+ReasonNotCreated+": give the controller the right to create workspaces")
		d.spec.Schedule.OnDelete = DeletionKeep
		d.comesTo(ReasonKept)
	})
}
