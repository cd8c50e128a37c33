//go:build integration

package main

import (
	"fmt"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// The defaults of the flags.
const fleetSlots, fleetWorkers = 10, 4

// BenchmarkFirstApplies starts the controller on n new Workspaces, and ends when all are Ready. The
// API server is real, and the simulated pods end at once. Run it with -benchtime 1x.
func BenchmarkFirstApplies(b *testing.B) {
	for _, n := range []int{50, 100, 200, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			f := newFleet(b, n)
			f.runPods()
			f.measure(func(w *Workspace) bool { return meta.IsStatusConditionTrue(w.Status.Conditions, launch.ConditionReady) })
		})
	}
}

// BenchmarkFirstStatus starts the controller on 600 new Workspaces, whose first ten Jobs never end.
// It ends when all have a status. Run it with -benchtime 1x.
func BenchmarkFirstStatus(b *testing.B) {
	newFleet(b, 600).measure(func(w *Workspace) bool { return len(w.Status.Conditions) > 0 })
}

// fleet is a namespace of Workspaces, and a controller that has not started yet.
type fleet struct {
	*testing.B
	size      int
	namespace string
	mgr       ctrl.Manager
	requests  atomic.Int64     // of the controller
	admin     client.WithWatch // is not counted
	version   string           // of the last Workspace
}

func newFleet(b *testing.B, size int) *fleet {
	if b.N != 1 {
		b.Fatal("run it with -benchtime 1x")
	}
	f := &fleet{B: b, size: size}
	mgr, r := newCounted(b, &f.requests, fleetSlots)
	must(b, register(mgr, r, fleetWorkers))
	admin, err := client.NewWithWatch(kubetest.Shared(b).Config(), client.Options{Scheme: newScheme()})
	must(b, err)
	f.mgr, f.admin, f.namespace = mgr, admin, r.launcher.Clients.Namespace
	for i := range size {
		w := &Workspace{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("w", i), Namespace: f.namespace}, Spec: WorkspaceSpec{Image: "module"}}
		must(b, admin.Create(b.Context(), w))
		f.version = w.ResourceVersion
	}
	return f
}

// runPods lets every Job succeed as soon as it exists.
func (f *fleet) runPods() {
	clients := kubetest.Shared(f).Clientset()
	jobs, err := clients.BatchV1().Jobs(f.namespace).Watch(f.Context(), metav1.ListOptions{ResourceVersion: "0"})
	must(f.B, err)
	var pods sync.WaitGroup
	f.Cleanup(pods.Wait)
	pods.Go(func() {
		for e := range jobs.ResultChan() {
			if job, ok := e.Object.(*batchv1.Job); ok && e.Type == watch.Added {
				id := naming.Object{Kind: naming.KindOf(groupVersion.String(), "Workspace"), Namespace: f.namespace, Name: job.OwnerReferences[0].Name}
				pods.Go(func() {
					err := jobtest.Kubelet{Client: clients, Object: id, Resources: 20}.Run(f.Context(), job.Name, jobtest.Succeeded)
					if err != nil && f.Context().Err() == nil {
						f.Error(err)
					}
				})
			}
		}
	})
}

// measure runs the controller until done holds for every Workspace.
func (f *fleet) measure(done func(*Workspace) bool) {
	changes, err := f.admin.Watch(f.Context(), &WorkspaceList{}, &client.ListOptions{Namespace: f.namespace, Raw: &metav1.ListOptions{ResourceVersion: f.version}})
	must(f.B, err)
	defer changes.Stop()
	before := f.serverCosts()
	f.requests.Store(0)
	f.ResetTimer()
	start(f.B, f.mgr)
	for seen := map[string]bool{}; len(seen) < f.size; {
		w, ok := (<-changes.ResultChan()).Object.(*Workspace)
		if !ok {
			f.Fatalf("the watch has ended after %d Workspaces", len(seen))
		}
		if done(w) {
			seen[w.Name] = true
		}
	}
	f.StopTimer()
	f.ReportMetric(float64(f.requests.Load()), "requests")
	for unit, total := range f.serverCosts() {
		f.ReportMetric(total-before[unit], unit)
	}
}

// serverMetrics says which metrics of the API server add up to each unit.
var serverMetrics = map[string]string{
	"lists":        `apiserver_(?:storage|cache)_list_total` + ofOurs,
	"scanned":      `apiserver_(?:storage|cache)_list_fetched_objects_total` + ofOurs,
	"server-cpu-s": `process_cpu_seconds_total`,
}

const ofOurs = `\{.*\b(?:jobs|pods|secrets|leases|workspaces)\b.*\}`

func (f *fleet) serverCosts() map[string]float64 {
	text, err := kubetest.Shared(f).Clientset().RESTClient().Get().AbsPath("/metrics").DoRaw(f.Context())
	must(f.B, err)
	costs := map[string]float64{}
	for unit, metric := range serverMetrics {
		for _, m := range regexp.MustCompile(`(?m)^`+metric+` (\S+)$`).FindAllStringSubmatch(string(text), -1) {
			n, err := strconv.ParseFloat(m[1], 64)
			must(f.B, err)
			costs[unit] += n
		}
	}
	return costs
}
