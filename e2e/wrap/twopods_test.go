//go:build privileged

package wrap

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
)

// planElsewhere saves a plan in a pod of its own, and returns the script that applies it.
func (s *site) planElsewhere(flags string) string {
	s.Helper()
	planner := s.run(0, opening("s3")+"$TF plan -out=plan "+flags)
	return opening("s3") + "$TF apply " + planner.checkout + "/app/plan"
}

func TestDestroyThatWasPlannedInAnotherPod(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		const root = probeProvider + `
			resource "probe_file" "first" {
			  path = "${var.world}/first"
			  provisioner "local-exec" { command = "cd ${var.gates}; while [ -e script ]; do touch script.reached; sleep 0.05; done" }
			}`
		s := newSite(t, runtime, scriptRepo("s3", root))
		s.flags = []string{"--search-delay=1ms"}
		reached, open := s.gate("script")
		killed := s.start(s.planElsewhere(""))
		reached(killed)
		killed.awaitJournal(restsAt("probe_file.first"))
		killed.kill()
		open()
		s.run(4, s.planElsewhere("-destroy -lock=false")).says("under wrap and without -lock=false")
		asked := s.run(4, opening("s3")+"$TF plan -destroy -out=plan")
		s.captf("IMPORT_ID=" + s.path("world/first") + "; " + advisedImport.FindString(asked.stderr.String()))
		s.run(0, s.planElsewhere("-destroy")).isProtected()
		wantSame(t, "calls of the provider", []string{"create first\n", "delete first\n"}, s.calls())
		s.wantNothingLeft()
	})
}

// No controller runs here, so the rollout never ends, and the undisturbed apply fails. Other plans come between this one
// and its apply, and must not push its note out.
func TestEndlessRolloutThatWasPlannedInAnotherPod(t *testing.T) {
	const root = ownCluster + `
		variable "image" {}
		resource "terraform_data" "stamp" { input = timestamp() } # only the inputs tell this change from a repair
		resource "kubernetes_deployment_v1" "shop" {
		  metadata {
		    namespace = local.namespace
		    name      = "shop"
		  }
		  spec {
		    selector { match_labels = { app = "shop" } }
		    template {
		      metadata { labels = { app = "shop" } }
		      spec {
		        container {
		          name  = "shop"
		          image = var.image
		        }
		      }
		    }
		  }
		  timeouts { update = "15s" }
		}`
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		bareAndWrapped(t, runtime, scriptRepo("s3", root), func(s *site) []string {
			s.useMirror(tools.Providers(t))
			s.grantAll()
			first := s.start(opening("s3") + "$TF apply -auto-approve -var image=old")
			first.await("the Deployment", func() bool {
				const ready = `{"status": {"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1}}`
				_, err := s.client.AppsV1().Deployments(s.namespace).Patch(t.Context(), "shop", types.MergePatchType, []byte(ready), metav1.PatchOptions{}, "status")
				return err == nil
			})
			first.ends(0)
			apply := s.planElsewhere("-var image=new")
			s.run(0, opening("s3")+"for other in $(seq 8); do $TF plan -refresh=false -out=plan -var image=$other; done")
			last := s.start(apply)
			if !s.isBare {
				last.await("the rollout", func() bool {
					shop, err := s.client.AppsV1().Deployments(s.namespace).Get(t.Context(), "shop", metav1.GetOptions{})
					return err == nil && shop.Generation > 1 && s.recordsUpdate("kubernetes_deployment_v1.shop")
				})
				last.kill()
				last = s.start(opening("s3") + "$TF plan -out=plan -var image=new; $TF apply plan")
			}
			return []string{fmt.Sprint("succeeds: ", last.wait() == 0, ", names it: ", strings.Contains(last.stderr.String(), "kubernetes_deployment_v1.shop"))}
		})
	})
}

func TestDestroyLeavesNoNoteOfAPlan(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", twoFiles))
	s.run(0, opening("s3")+applyProd+"\n"+planProd+" -out=unused\n$TF destroy -auto-approve -var-file=prod.tfvars").isProtected()
	secrets, err := s.client.CoreV1().Secrets(s.namespace).List(t.Context(), metav1.ListOptions{})
	if s.check(err); len(secrets.Items) > 0 {
		t.Errorf("the Secret %s is left", secrets.Items[0].Name)
	}
}
