//go:build matrix && torture

package cloud

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
)

// upgradeTime is how long the release's workload takes to become ready on the second day.
const upgradeTime = 40 * time.Second

const cacheChart = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: cache}, spec: {replicas: 1, selector: {matchLabels: {app: cache}},
  template: {metadata: {labels: {app: cache}}, spec: {containers: [{name: cache, image: "cache:{{.Values.day}}"}]}}}}`

// releaseWorld is a namespace of the real API server, with a stand-in for the controllers of its workloads.
type releaseWorld struct {
	liveLog
	client    kubernetes.Interface
	namespace namespace
}

func startRelease(t *testing.T, s *site) liveWorld {
	w := &releaseWorld{client: s.kube.Server.Clientset(), namespace: namespace{dynamic.NewForConfigOrDie(s.kube.Server.Config()), s.kube.Server.Namespace(t)}}
	s.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"namespace": %q}`, w.namespace.name))
	s.Write(t, "chart/Chart.yaml", "apiVersion: v2\nname: cache\nversion: 1.0.0\n")
	s.Write(t, "chart/templates/all.yaml", cacheChart)
	cluster := s.useCluster(t)
	cluster.server = withSlowWrites(cluster.server, func(r *http.Request) { w.written(t.Context(), r.URL.Path) })
	return w
}

// written does what the cluster would do after a write to a path. If that fails, the apply does.
func (w *releaseWorld) written(ctx context.Context, path string) {
	var rollout, upgrade time.Duration
	if w.countWrite() {
		rollout = rolloutTime
		upgrade = upgradeTime
	}
	sets := w.client.AppsV1().StatefulSets(w.namespace.name)
	cache, err := sets.Get(ctx, "cache", metav1.GetOptions{})
	isReady := err == nil && cache.Status.ObservedGeneration == cache.Generation
	switch {
	case strings.Contains(path, "/statefulsets") && err == nil:
		status := fmt.Appendf(nil, `{"status": {"observedGeneration": %d, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1}}`, cache.Generation)
		time.AfterFunc(upgrade, func() { _, _ = sets.Patch(ctx, "cache", types.MergePatchType, status, metav1.PatchOptions{}, "status") })
	case strings.Contains(path, "/deployments"):
		time.AfterFunc(rollout, func() { w.namespace.finishWorkloads(path) })
		if !isReady {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.early = append(w.early, "helm_release.cache")
		}
	}
}

func (w *releaseWorld) values(t *testing.T) map[string]string {
	ctx := t.Context()
	secrets := w.client.CoreV1().Secrets(w.namespace.name)
	login, err := secrets.Get(ctx, "login", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	revisions, err := secrets.List(ctx, metav1.ListOptions{LabelSelector: "owner=helm,status notin (superseded,failed)"})
	if err != nil {
		t.Fatal(err)
	}
	var statuses []string
	for _, revision := range revisions.Items {
		statuses = append(statuses, revision.Labels["status"])
	}
	slices.Sort(statuses)
	cache, err := w.client.AppsV1().StatefulSets(w.namespace.name).Get(ctx, "cache", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	storefront, err := w.client.AppsV1().Deployments(w.namespace.name).Get(ctx, "storefront", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	const workload = "%s in generation %d, of which %d is ready"
	return map[string]string{
		"kubernetes_secret_v1.login": string(login.Data["password"]),
		"helm_release.cache": fmt.Sprintf("%s: "+workload,
			statuses, cache.Spec.Template.Spec.Containers[0].Image, cache.Generation, cache.Status.ObservedGeneration),
		"kubernetes_deployment_v1.storefront": fmt.Sprintf(workload,
			storefront.Spec.Template.Spec.Containers[0].Image, storefront.Generation, storefront.Status.ObservedGeneration),
	}
}
