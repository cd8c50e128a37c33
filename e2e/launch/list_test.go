//go:build integration

package launch

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const listedRoot = `
provider "kubernetes" { config_path = %q }
resource "kubernetes_config_map_v1" "app" {
  for_each = { for i in range(%d) : (i == 1 ? "it's \"a\" $HOME" : "k${i}") => i }
  metadata {
    namespace = %q
    name      = "app-${each.value}"
  }
  data = { made = "by the run" }
}`

// loseAnswers lets the next pod die once the API server has taken its n creates, whose answers never come.
func (sh *shift) loseAnswers(n int) {
	var held atomic.Int32
	server := kubetest.Shared(sh).Forward(sh)
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || int(held.Load()) == n {
			server.ServeHTTP(w, r)
			return
		}
		server.ServeHTTP(httptest.NewRecorder(), r)
		held.Add(1)
		<-r.Context().Done()
	}))
	sh.Cleanup(proxy.Close)
	access := kubetest.Redirect(sh, sh.onCluster(tools.Providers(sh)), proxy.URL, proxy.Certificate())
	sh.commit(fmt.Sprintf(listedRoot, access, n, sh.workloads))
	isOnRecord := sh.isCreating(`kubernetes_config_map_v1.app["k0"]`)
	sh.takeNextPod(syscall.SIGKILL, func() bool { return int(held.Load()) == n && isOnRecord() })
}

var acceptsAll = regexp.MustCompile(`accept them:\s+(?:-> )?(captf .*)`)

// acceptList answers for n objects, which are in one question with a colleague's. find gets the doctor's screen, and
// returns the text that has the command.
func (sh *shift) acceptList(n int, apply func(code int) string, find func(screen string) string) {
	sh.loseAnswers(n + 1)
	objects := sh.client.CoreV1().ConfigMaps(sh.workloads)
	theirs := &corev1.ConfigMap{Name: "app-0", Data: map[string]string{"made": "by a colleague"}}
	_, err := objects.Create(sh.Context(), theirs, metav1.CreateOptions{})
	sh.check(err)
	log := apply(-1) + apply(4)
	text := find(sh.wantSaid("captf doctor prod", 1, "was last seen at", "(age unknown)"))
	command := acceptsAll.FindStringSubmatch(text)
	if command == nil || strings.Count(command[1], "--import") != n || !strings.Contains(text, "planned data.made") {
		sh.Fatalf("want one command for %d objects, and the path of the colleague's value:\n%s", n, text)
	}
	if all := log + text; strings.Contains(all, "by a colleague") || strings.Contains(all, "--adopt-by-name") {
		sh.Errorf("want no value, and no flag that leaves a question:\n%s", all)
	}
	sh.wantSaid(command[1], 0)
	apply(4)
	sh.wantConfigMap("app-0", "by a colleague")

	screen := sh.wantSaid("captf doctor prod", 1, `it asks about kubernetes_config_map_v1.app["k0"].`, fmt.Sprintf(" %d resources,", n))
	sh.check(objects.Delete(sh.Context(), theirs.Name, metav1.DeleteOptions{}))
	sh.wantSaid(pick(screen, "reject")[0], 0)
	apply(0)
	sh.wantConfigMap("app-0", "by the run")
}

func TestLogAcceptsThirtyObjects(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		apply := func(code int) string {
			if code < 0 {
				code = 3
			}
			sh.run(code, "apply", "--parallelism 40 --retries 0")
			return sh.saidLast
		}
		sh.acceptList(30, apply, func(screen string) string {
			rest := regexp.MustCompile(`with the other (\d+):\s+-> (.*)`).FindStringSubmatch(screen)
			if rest == nil || rest[1] != fmt.Sprint(31-strings.Count(screen, "--import '")) {
				sh.Fatalf("the doctor does not count the rest:\n%s", screen)
			}
			return sh.wantSaid(rest[2], 0)
		})
	})
}

func TestAdoptByNameEndsTheQuestionThatNamesIt(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		sh.loseAnswers(5)
		sh.plainJob(-1, "apply")
		if log := sh.plainJob(4, "apply"); strings.Count(log, "--adopt-by-name") != 1 {
			sh.Errorf("want the flag once:\n%s", log)
		}
		sh.wantSaid("captf doctor prod", 1, "--adopt-by-name", "older objects")
		sh.plainJob(0, "apply", "--adopt-by-name")
		sh.wantSaid("captf doctor prod", 0, " 5 resources,")
	})
}
