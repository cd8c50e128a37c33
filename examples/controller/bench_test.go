//go:build integration

package main

import (
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestMain(m *testing.M) {
	ctrl.SetLogger(logr.Discard())
	os.Exit(kubetest.Run(m))
}

// BenchmarkIdle reconciles one of n applied Workspaces in a namespace, with a drift check
// scheduled. The API server is real, and the pods that applied them are simulated.
func BenchmarkIdle(b *testing.B) {
	for _, n := range []int{100, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			var requests atomic.Int64
			mgr, r := newCounted(b, &requests, 0)
			start(b, mgr)
			must(b, r.launcher.Watch(b.Context(), mgr.GetConfig(), func(corev1.ObjectReference) {}))
			all := populate(b, r, n)
			requests.Store(0)
			for i := 0; b.Loop(); i++ {
				if res, err := r.Reconcile(b.Context(), all[i%n]); err != nil || res.RequeueAfter < time.Hour {
					b.Fatalf("not idle: %+v, error %v", res, err)
				}
			}
			b.ReportMetric(float64(requests.Load())/float64(b.N), "requests/op")
		})
	}
}

type counter struct {
	next http.RoundTripper
	n    *atomic.Int64
}

func (c counter) RoundTrip(r *http.Request) (*http.Response, error) {
	c.n.Add(1)
	return c.next.RoundTrip(r)
}

// newCounted returns a manager in a new namespace, and a reconciler that nothing calls.
func newCounted(b *testing.B, requests *atomic.Int64, maxRunning int) (ctrl.Manager, *reconciler) {
	server := kubetest.Shared(b)
	config := server.Config()
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return counter{next, requests} })
	_, err := envtest.InstallCRDs(config, envtest.CRDInstallOptions{Paths: []string{"crd"}})
	must(b, err)
	mgr, r, err := newManager(config, options{namespace: server.Namespace(b), runnerImage: "runner", metricsAddress: "0", maxRunning: maxRunning})
	must(b, err)
	return mgr, r
}

func start(b *testing.B, mgr ctrl.Manager) {
	stopped := make(chan error)
	go func() { stopped <- mgr.Start(b.Context()) }()
	b.Cleanup(func() { must(b, <-stopped) })
	mgr.GetCache().WaitForCacheSync(b.Context())
}

// populate applies one Workspace, and gives the others states like its own, which is much faster.
func populate(b *testing.B, r *reconciler, n int) (all []ctrl.Request) {
	const outputs = `{"ips": {"value": [ "10.0.0.1", "10.0.0.2" ], "type": ["list", "string"]}}`
	ctx, clients := b.Context(), r.launcher.Clients
	var applied map[string]string
	for i := range n {
		w := &Workspace{
			ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("w", i), Namespace: clients.Namespace, Finalizers: []string{finalizer}},
			Spec:       WorkspaceSpec{Image: "module", DriftEvery: metav1.Duration{Duration: 24 * time.Hour}},
		}
		must(b, r.Create(ctx, w))
		spec, err := w.launchSpec(r.runnerImage)
		must(b, err)
		id := naming.Object{Kind: naming.KindOf(spec.Owner.APIVersion, spec.Owner.Kind), Namespace: w.Namespace, Name: w.Name}
		kubelet := jobtest.Kubelet{Client: kubetest.Shared(b).Clientset(), Object: id, Resources: 20}
		if i == 0 {
			status, err := r.launcher.Reconcile(ctx, spec)
			must(b, err)
			must(b, kubelet.Run(ctx, status.Created, jobtest.Succeeded))
			awaitReady(b, r, w.DeepCopy())
		}
		must(b, kubelet.WriteState(ctx, 2, outputs))
		state, err := clients.Secrets.Get(ctx, naming.StateSecret(naming.Suffix(id), 0), metav1.GetOptions{})
		must(b, err)
		if i == 0 {
			applied = state.Annotations
		}
		state.Annotations = applied
		must(b, controllerutil.SetOwnerReference(w, state, r.Scheme()))
		_, err = clients.Secrets.Update(ctx, state, metav1.UpdateOptions{})
		must(b, err)
		all = append(all, awaitReady(b, r, w))
	}
	return all
}

func awaitReady(b *testing.B, r *reconciler, w *Workspace) ctrl.Request {
	ctx := b.Context()
	req := ctrl.Request{NamespacedName: client.ObjectKeyFromObject(w)}
	for try := 0; !meta.IsStatusConditionTrue(w.Status.Conditions, launch.ConditionReady); try++ {
		if _, err := r.Reconcile(ctx, req); try == 100 { // it may fail while the cache is behind
			b.Fatalf("%s is not ready: %+v, error %v", w.Name, w.Status, err)
		}
		must(b, client.IgnoreNotFound(r.Get(ctx, req.NamespacedName, w)))
	}
	return req
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
