//go:build integration

package launch

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestRepeatedPipelineDoesNotBringARevertedChangeBack(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "servers" { type = number }
resource "terraform_data" "always" {}
resource "terraform_data" "server" { count = var.servers }`)
	const change = " -f DIR --image module:1 --runner-image runner:1 --var servers=1"
	const revert = " -f DIR --image module:1 --runner-image runner:1 --var servers=0"
	s.launch(0, "apply"+revert)
	first := "apply" + change + " --approve " + s.launch(0, "plan"+change)
	s.launch(0, first)
	s.launch(0, first)
	s.launch(0, "apply"+revert+" --approve "+s.launch(0, "plan"+revert))
	s.launch(result.ExitPerson, first, "an approval holds only once")

	h, err := store.Store{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}.Read(t.Context(), naming.Suffix(s.object))
	s.check(err)
	waits := history.Summarize(h.Runs, h.Runs).Waits
	if waits != "" {
		t.Errorf("the stack waits for %s", waits)
	}

	// An older runner has left only the history.
	s.check(s.client.CoreV1().Secrets(s.object.Namespace).Delete(t.Context(), approval.SecretName(naming.Suffix(s.object)), metav1.DeleteOptions{}))
	anew := s.launch(0, "plan"+change)
	s.launch(result.ExitPerson, first, "an approval holds only once")
	s.wantResources(1)
	s.launch(0, "apply"+change+" --approve "+anew)
	s.wantResources(2)
}

func TestLaterApplyEndsAnApprovalWhosePodNeverRan(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), `
variable "size" {}
resource "terraform_data" "server" { input = var.size }`)
	const small, large = " -f DIR --image stock --var size=small", " -f DIR --image stock --var size=large"
	losePod := func(command string) {
		s.startsNoPods = true
		s.launch(result.ExitRetry, command)
		s.startsNoPods = false
	}
	s.launch(0, "apply"+small)
	unchanged := "apply" + small + " --approve " + s.launch(0, "plan"+small)
	losePod(unchanged)
	old := "apply" + large + " --approve " + s.launch(0, "plan"+large)
	losePod(old)
	s.launch(0, "apply --diff=false"+large)
	s.launch(0, "apply --diff=false"+small)
	s.launch(result.ExitPerson, old, "an approval holds only once")

	t.Log("a plan without changes keeps its approval, and ends no other")
	anew := "apply" + large + " --approve " + s.launch(0, "plan"+large)
	losePod(anew)
	s.launch(0, unchanged, "no changes")
	s.launch(0, anew, "1 changed")
}
