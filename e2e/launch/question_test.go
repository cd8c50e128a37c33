//go:build integration && matrix

package launch

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestLaunchAsksOnce(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		sh.loseAnswers(1)
		sh.run(3, "apply", "--retries 0")
		// A twin with another field manager, which no evidence can prove to be the run's.
		objects := sh.client.CoreV1().ConfigMaps(sh.workloads)
		sh.check(objects.Delete(sh.Context(), "app-0", metav1.DeleteOptions{}))
		twin := &corev1.ConfigMap{Name: "app-0", Data: map[string]string{"made": "by the run"}}
		_, err := objects.Create(sh.Context(), twin, metav1.CreateOptions{FieldManager: "kubectl-create"})
		sh.check(err)

		sh.run(4, "apply")
		sh.wantOneQuestion(sh.saidLast) // from the result, because the API server has no log of the pod
		screen := sh.attachWithLog()
		sh.wantOneQuestion(screen)
		sh.wantSaid("captf logs prod", 0, "began creating", "--suffix", " --import '", " --dismiss '")
		sh.wantSaid("captf state recover prod", 0, "maybe "+sh.workloads+"/app-0", "the last run asks about it")

		answered := sh.wantSaid(pick(screen, "accept")[0], 0)
		if strings.Contains(answered, "asks about") || strings.Contains(answered, "maybe") {
			sh.Errorf("the list still has the question:\n%s", answered)
		}
		sh.wantSaid("captf launch apply prod --image stock -f envs/shop --auto-approve", 0,
			"the state now has 1 resource that an earlier run had created but not saved")
	})
}

func (sh *shift) wantOneQuestion(screen string) {
	sh.Helper()
	for text, times := range map[string]int{"began creating": 1, "nothing proves": 1, " --import '": 1, " --dismiss '": 1, "state recover": 2, "--suffix": 0, "as shown above": 0} {
		if got := strings.Count(screen, text); got != times {
			sh.Errorf("the launch says %q %d times, want %d", text, got, times)
		}
	}
}

// attachWithLog follows the last Job on an API server that has its pod's log, as it would with a kubelet.
func (sh *shift) attachWithLog() string {
	return sh.wantSaid("KUBECONFIG="+sh.accessWithLog(sh.log)+" captf launch attach "+sh.ran[len(sh.ran)-1].Name, 4, "successfully initialized")
}
