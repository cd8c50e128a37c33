//go:build integration

package bench

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const configMapModule = `
provider "kubernetes" { config_path = %q }
resource "kubernetes_config_map_v1" "it" {
  count = %d
  metadata {
    generate_name = "quick-"
    namespace     = %q
  }
}`

// configMapName matches only a name that the API server has picked, so no plan can have it.
var configMapName = regexp.MustCompile(`quick-\w{5}`)

// BenchmarkConfigMaps is the worst real case of checkpoints: a first apply in a pod, in which a real provider
// creates objects in no time. It also reports for how long some object exists that neither the state nor the journal
// names. A kill in that time leaves an object without proof.
func BenchmarkConfigMaps(b *testing.B) {
	for _, runtime := range tools.Runtimes(b) {
		for _, size := range []configMaps{{count: 150}, {count: 150, onlyFlags: true}, {count: 20}, {count: 150, latency: 20 * time.Millisecond}} {
			name := fmt.Sprint(runtime.Name, "/", size.count, "/", size.latency)
			if size.onlyFlags {
				name += "-only-flags"
			}
			b.Run(name, func(b *testing.B) {
				unproven := map[string][]<-chan time.Duration{}
				next := func(side string) job {
					j, namespace := size.newJob(b, runtime.Path)
					unproven[side] = append(unproven[side], watchProof(b, namespace, size.count))
					return j
				}
				comparePairs(b, func() *exec.Cmd { return next("shell").shell(b) }, func() *exec.Cmd { return size.runner(b, next("runner")) })
				for side, runs := range unproven {
					var times []cost
					for _, run := range runs {
						times = append(times, cost{wall: milliseconds(<-run)})
					}
					b.ReportMetric(median(times).wall, side+"-unproven-ms")
				}
			})
		}
	}
}

// configMaps is a root with that many ConfigMaps. The backend and the provider wait for the latency before each request.
type configMaps struct {
	count   int
	latency time.Duration
	// onlyFlags is for a Job with only the backend's flags, which does not ask for checkpoints.
	onlyFlags bool
}

func (c configMaps) runner(b *testing.B, j job) *exec.Cmd {
	runner := j.runner(b)
	if !c.onlyFlags {
		return runner
	}
	asProcessOne := exec.Command("unshare", append([]string{"--map-root-user", "--pid", "--mount-proc", "--kill-child"}, runner.Args...)...)
	asProcessOne.Dir, asProcessOne.Env = j.dir, append(j.env, "KUBERNETES_SERVICE_HOST=127.0.0.1")
	return asProcessOne
}

// newJob has its state and its objects in a new namespace.
func (c configMaps) newJob(b *testing.B, runtime string) (j job, namespace string) {
	server := kubetest.Shared(b)
	namespace = server.Namespace(b)
	ofJob := server.Kubeconfig(b, namespace, server.RunnerRules())
	ofProvider := server.Kubeconfig(b, namespace, []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"*"}}})
	if c.latency > 0 {
		forward := server.Forward(b)
		proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			time.Sleep(c.latency)
			forward.ServeHTTP(w, r)
		}))
		b.Cleanup(proxy.Close)
		ofJob = kubetest.Redirect(b, ofJob, proxy.URL, proxy.Certificate())
		ofProvider = kubetest.Redirect(b, ofProvider, proxy.URL, proxy.Certificate())
	}
	j = newJob(b, runtime, "kubernetes", "kubernetes", []string{"secret_suffix=bench", "namespace=" + namespace, "config_path=" + ofJob})
	module := fmt.Appendf(nil, configMapModule, ofProvider, c.count, namespace)
	if err := os.WriteFile(filepath.Join(j.dir, "config", "maps.tf"), module, 0o600); err != nil {
		b.Fatal(err)
	}
	return j.asInAPod(), namespace
}

// watchProof delivers the time in which some ConfigMap was named in no Secret, once all of them have been.
func watchProof(b *testing.B, namespace string, count int) <-chan time.Duration {
	events := func(w watch.Interface, err error) <-chan watch.Event {
		if err != nil {
			b.Fatal(err)
		}
		return w.ResultChan()
	}
	core := kubetest.Shared(b).Clientset().CoreV1()
	objects := events(core.ConfigMaps(namespace).Watch(b.Context(), metav1.ListOptions{ResourceVersion: "0"}))
	secrets := events(core.Secrets(namespace).Watch(b.Context(), metav1.ListOptions{ResourceVersion: "0"}))
	total := make(chan time.Duration, 1)
	go func() {
		var sum time.Duration
		proven, open := map[string]bool{}, map[string]bool{}
		for last := time.Now(); len(proven) < count && b.Context().Err() == nil; {
			var e watch.Event
			select {
			case e = <-objects:
			case e = <-secrets:
			}
			if len(open) > 0 {
				sum += time.Since(last)
			}
			last = time.Now()
			switch o := e.Object.(type) {
			case *corev1.ConfigMap:
				if configMapName.MatchString(o.Name) && !proven[o.Name] {
					open[o.Name] = true
				}
			case *corev1.Secret:
				for _, name := range configMapsIn(o) {
					proven[name] = true
					delete(open, name)
				}
			}
		}
		total <- sum
	}()
	return total
}

func configMapsIn(secret *corev1.Secret) (names []string) {
	for _, data := range secret.Data {
		if plain, err := tfstate.Decompress(bytes.NewReader(data)); err == nil { // a short journal is not compressed
			data = plain
		}
		names = append(names, configMapName.FindAllString(string(data), -1)...)
	}
	return names
}
