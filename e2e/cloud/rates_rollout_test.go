//go:build matrix && torture

package cloud

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const storefrontAddress = "kubernetes_deployment_v1.storefront"

// rolloutWorld is a Deployment and its dependent. The Job's account has no right outside their namespace.
type rolloutWorld struct {
	liveLog
	client    kubernetes.Interface
	namespace namespace
}

func startRollout(t *testing.T, s *site) liveWorld {
	server := s.kube.Server
	w := &rolloutWorld{client: server.Clientset(), namespace: namespace{dynamic.NewForConfigOrDie(server.Config()), s.kube.Object.Namespace}}
	edit := rbacv1.PolicyRule{APIGroups: []string{"", "apps"}, Resources: []string{"configmaps", "deployments"}, Verbs: []string{"*"}}
	s.kube.Kubeconfig = server.Kubeconfig(t, w.namespace.name, append(server.RunnerRules(), edit))
	proxy := httptest.NewTLSServer(withSlowWrites(server.Forward(t), func(r *http.Request) { w.written(t.Context(), r.URL.Path) }))
	t.Cleanup(proxy.Close)
	s.Mirror = tools.Providers(t)
	s.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"namespace": %q}`, w.namespace.name))
	s.Write(t, "providers.tf", fmt.Sprintf(`provider "kubernetes" { config_path = %q }`, kubetest.Redirect(t, s.kube.Kubeconfig, proxy.URL, proxy.Certificate())))
	return w
}

// written does what the cluster would do after a write to a path.
func (w *rolloutWorld) written(ctx context.Context, path string) {
	var rollout time.Duration
	if w.countWrite() {
		rollout = upgradeTime
	}
	if strings.Contains(path, "/deployments") {
		time.AfterFunc(rollout, func() { w.namespace.finishWorkloads(path) })
		return
	}
	d, err := w.client.AppsV1().Deployments(w.namespace.name).Get(ctx, "storefront", metav1.GetOptions{})
	if err != nil || d.Status.ObservedGeneration != d.Generation {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.early = append(w.early, storefrontAddress)
	}
}

func (w *rolloutWorld) values(t *testing.T) map[string]string {
	d, err := w.client.AppsV1().Deployments(w.namespace.name).Get(t.Context(), "storefront", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	route, err := w.client.CoreV1().ConfigMaps(w.namespace.name).Get(t.Context(), "route", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		storefrontAddress:                fmt.Sprintf("%s in generation %d, of which %d is ready", d.Spec.Template.Spec.Containers[0].Image, d.Generation, d.Status.ObservedGeneration),
		"kubernetes_config_map_v1.route": route.Data["day"],
	}
}
