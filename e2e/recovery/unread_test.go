//go:build matrix

package recovery

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// unreadArguments has the other arguments that an import does not read. The StatefulSet comes last.
const unreadArguments = `
resource "kubernetes_service_account_v1" "a" {
  metadata {
    namespace = local.namespace
    name      = "default"
  }
}
resource "kubernetes_secret_v1" "a" {
  metadata {
    namespace = local.namespace
    name      = "login"
  }
  data        = { text = "a" }
  binary_data = { bytes = "/w==" }
}
resource "kubernetes_pod_v1" "a" {
  metadata {
    namespace = kubernetes_service_account_v1.a.metadata[0].namespace
    name      = "shop"
  }
  spec {
    container {
      name  = "shop"
      image = "shop"
    }
  }
  target_state = ["Pending"]
}`

func TestArgumentsThatAnImportDoesNotReadAreNotTakenForAFix(t *testing.T) {
	t.Parallel()
	root := unreadArguments + statefulSet.declare("depends_on = [kubernetes_secret_v1.a, kubernetes_pod_v1.a]") + dependent(statefulSet)
	s := newWorkloadSite(t, tools.EitherRuntime(t)[0], root)
	s.allowStatus(t)
	approved := s.approve(t, "--checkpoint=false")
	s.startWaiting(t, 4, approved...).KillPod(t)
	setPartition := func(partition int) {
		patch := fmt.Appendf(nil, `{"spec": {"updateStrategy": {"rollingUpdate": {"partition": %d}}}}`, partition)
		sets := s.kube.Server.Clientset().AppsV1().StatefulSets(s.kube.Object.Namespace)
		if _, err := sets.Patch(t.Context(), "one", types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			t.Fatal(err)
		}
		s.setStatus(t, statefulSet, "one", podsReady)
	}

	setPartition(1) // as a colleague halts a rollout
	o := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, approved...)...)
	harness.CheckText(t, o.LastLine(), []string{statefulSet.address() + ": it has changed since its create (spec)"})
	s.wantNoDependent(t)

	setPartition(0)
	s.Must(t, 0, "apply", approved...)
	s.wantConverged(t, 1)
	if o := s.Must(t, 0, "plan", "--plan-key-file", s.PlanKey(t)); len(o.Result.Plan.Resources) > 0 {
		t.Errorf("want a plan without changes\n%s", o)
	}
}
