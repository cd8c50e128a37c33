//go:build privileged

package wrap

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// waitingClaim returns a root module whose create waits this long for a volume claim that only the test can bind. The
// provider does not end that wait at a signal.
func waitingClaim(limit time.Duration) string {
	return ownCluster + fmt.Sprintf(`
		resource "kubernetes_persistent_volume_claim_v1" "data" {
		  metadata {
		    name      = "data"
		    namespace = local.namespace
		  }
		  spec {
		    access_modes = ["ReadWriteOnce"]
		    resources { requests = { storage = "1Gi" } }
		  }
		  timeouts { create = %q }
		}`, limit)
}

const claimAddress = "kubernetes_persistent_volume_claim_v1.data"

func TestEvictionOnGitLabLeavesNoLock(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		outcome := func(runner string, flags ...string) []string {
			r := newRemote(t, runtime, onGitLab)
			r.repo["app/main.tf"], r.isBare = waitingClaim(time.Hour), true
			r.useMirror(tools.Providers(t))
			r.grantAll()
			command := append(append([]string{runner, "wrap"}, flags...), "--", "sh", "-ec", r.begin+"$TF apply -auto-approve")
			evicted := r.startCommand(command...)
			evicted.awaitClaim("data")
			evicted.awaitJournal(restsAt(claimAddress))
			evicted.evict()
			evicted.wait()
			r.bindClaim("data")
			next := r.startCommand(command...)
			code := next.wait()
			t.Log(evicted, next)
			return []string{fmt.Sprint("the next pod exits with ", code)}
		}
		released, today := outcome(tools.BuildRelease(t, "fa2ff6da", "./cmd/captf-runner")), tools.Build(t, "./cmd/captf-runner")
		wantSame(t, "the release", []string{"the next pod exits with 0"}, released)
		wantSame(t, "the outcome", released, outcome(today))
		wantSame(t, "the outcome without --unlock-stale", released, outcome(today, "--unlock-stale=false"))
	})
}

// The undisturbed apply fails, so the retry must not succeed until a person has taken one of the ways out.
func TestAcceptedClaimThatIsNeverBound(t *testing.T) {
	const limit = 15 * time.Second
	script := opening("s3") + "$TF apply -auto-approve"
	answer := func(p *pod, flag string) {
		p.captf(regexp.MustCompile(`captf state recover .*` + flag + ` .*`).FindString(p.stderr.String()))
	}
	for name, wayOut := range map[string]func(asked *pod){
		"make it ready": func(p *pod) { p.bindClaim("data"); p.run(0, script) },
		"correct the root": func(p *pod) {
			p.repo["app/volume.tf"] = `resource "terraform_data" "volume" {}`
			p.run(4, script).says("make it ready") // another resource is no cure
			p.repo["app/main.tf"] = strings.Replace(p.repo["app/main.tf"], "metadata {", "metadata {\nlabels = { pool = \"fast\" }", 1)
			p.run(0, script).says("has failed, and the apply does not wait for it")
		},
		"delete and reject it": func(p *pod) {
			claims := p.client.CoreV1().PersistentVolumeClaims(p.namespace)
			_, err := claims.Patch(p.Context(), "data", types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`), metav1.PatchOptions{})
			p.check(err)
			p.check(claims.Delete(p.Context(), "data", metav1.DeleteOptions{}))
			answer(p, "--dismiss")
			again := p.start(script)
			again.awaitClaim("data")
			p.bindClaim("data")
			again.ends(0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
				s := newSite(t, runtime, scriptRepo("s3", waitingClaim(limit)))
				s.useMirror(tools.Providers(t))
				s.grantAll()
				s.grantListCRDs()
				s.flags = []string{"--receipts=false", "--search-delay=1ms"}
				killed := s.start(script)
				killed.awaitClaim("data")
				killed.awaitJournal(restsAt(claimAddress))
				killed.kill()
				time.Sleep(limit)
				first := s.run(4, script).says("its create has failed")
				answer(first, "--import")
				second := s.run(4, script).says("make it ready")
				t.Log(first, second)
				if said := first.String() + second.String(); strings.Contains(said, "makes another") || strings.Contains(said, "waiting for objects") {
					t.Error("a run has promised a replacement, or has waited beyond the timeout")
				}
				wayOut(second)
				s.wantNothingLeft()
			})
		})
	}
	t.Run("bare", func(t *testing.T) {
		t.Parallel()
		s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", waitingClaim(time.Second)))
		s.useMirror(tools.Providers(t))
		s.grantAll()
		s.isBare = true
		s.run(1, script).says("Creating...")
	})
}
