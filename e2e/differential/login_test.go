//go:build matrix

package differential

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// unnamedRoot lets the server choose the names, as a cloud chooses IDs. So a forgotten object would be made twice.
const unnamedRoot = `
provider "kubernetes" { config_path = "$LOGIN" }
resource "kubernetes_config_map_v1" "network" {
  metadata {
    generate_name = "network-"
    namespace     = "$NAMESPACE"
  }
}
resource "kubernetes_secret_v1" "key" {
  metadata {
    generate_name = "key-"
    namespace     = "$NAMESPACE"
  }
  data = { password = "correct-horse" }
}
output "network" { value = kubernetes_config_map_v1.network.id }
`

// TestCheckWithAnotherLoginLosesNothing is judged by the bare plan, the state's bytes and the objects that exist.
func TestCheckWithAnotherLoginLosesNothing(t *testing.T) {
	for _, release := range tools.CurrentReleases(t) {
		for _, kind := range []string{"standalone", "launched", "local"} {
			t.Run(release.String()+"/"+kind, func(t *testing.T) {
				t.Parallel()
				j := &job{site: newSite(t, module{Root: kind == "launched"}, release), launched: kind == "launched"}
				if kind == "local" {
					j.root, j.backend = "config", nil
				}
				testAnotherLogin(t, j)
			})
		}
	}
}

func testAnotherLogin(t *testing.T, j *job) {
	var unseen atomic.Value // the provider finds nothing whose path has this text
	const seesAll = "/no such path/"
	unseen.Store(seesAll)
	forward := kubetest.Shared(t).Forward(t)
	account := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, unseen.Load().(string)) {
			http.NotFound(w, r)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	defer account.Close()
	login := kubetest.Redirect(t, j.path("kubeconfig"), account.URL, account.Certificate())
	j.write("config/main.tf", strings.NewReplacer("$LOGIN", login, "$NAMESPACE", j.namespace).Replace(unnamedRoot))

	j.wantChanges("apply", 2, 0)
	j.wantHarmlessChecks(1, 0)
	for path, missing := range map[string]int{"/namespaces/": 2, "/configmaps/": 1} {
		unseen.Store(path)
		j.wantHarmlessChecks(3, missing)
	}
	unseen.Store(seesAll)
	j.wantChanges("apply", 0, 0)

	j.exec(".", nil, tools.Bin(t, "kubectl"), "--kubeconfig=kubeconfig", "-n", j.namespace, "delete", "configmaps", "--all")
	j.wantHarmlessChecks(2, 1)
	j.wantChanges("apply", 1, 0)
	j.wantChanges("destroy", 0, 2)
	for name := range j.observe() {
		if strings.HasPrefix(name, "configmap/network-") || strings.HasPrefix(name, "secret/key-") {
			t.Errorf("the destroy has left %s", name)
		}
	}
}

func (j *job) wantChanges(op string, added, destroyed int) {
	j.t.Helper()
	r, v := j.run(op)
	if !v.Succeeded || *r.Changes != (result.Changes{Add: added, Destroy: destroyed, OutputChanges: r.Changes.OutputChanges}) {
		j.t.Fatalf("%s: %+v, want %d added and %d destroyed\n%s", op, r.Changes, added, destroyed, &j.log)
	}
}

func (j *job) wantHarmlessChecks(times, missing int) {
	j.t.Helper()
	before, _ := j.storedState()
	var got verdict
	for range times {
		j.log.Reset()
		got = j.drift()
		log := j.log.String()
		if after, _ := j.storedState(); !bytes.Equal(before, after) {
			j.t.Fatalf("the check has written the state\n%s", log)
		}
		names := strings.Contains(log, "login first): kubernetes_config_map_v1.network")
		if !got.Succeeded || got.Planned.Create != missing || names != (missing > 0) || strings.Contains(log, "Drift detected") {
			j.t.Errorf("%+v, want %d missing objects\n%s", got, missing, log)
		}
	}
	if j.backend == nil || j.launched { // the bare runtime would need their state, or write into their root
		return
	}
	if diff := cmp.Diff((&bare{site: j.site}).plan().Planned.Actions, got.Planned.Actions); diff != "" {
		j.t.Errorf("-bare plan +check:\n%s", diff)
	}
}
