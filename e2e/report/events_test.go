//go:build integration

package report

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestEventsOfEveryStep checks that the less common steps send events, too.
func TestEventsOfEveryStep(t *testing.T) {
	t.Parallel()
	f, k, h := harness.FaultyCluster(t, tools.Runtimes(t)[0])
	aboutConfigMap(t, k)
	about := func() []string {
		return []string{"--event-object", "v1/ConfigMap/" + k.Object.Namespace + "/the-object/uid"}
	}
	f.Must(t, 0, "refresh")
	k.Hold(t, harness.StaleID, "runner@gone")
	f.Must(t, 0, "plan", append(about(), "--force-unlock", harness.StaleID, "--plan-key-file", f.PlanKey(t))...)
	for _, step := range []string{"init", "force-unlock", "plan", "show-json"} {
		wantEvents(t, k, step, "StepStarted", "StepSucceeded")
	}

	h.Harms(harness.When(func(r *http.Request) bool { return k.WritesSecret(r) }, harness.Denied))
	f.Must(t, result.ExitPerson, "apply", append(about(), "--lock-timeout", "0")...)
	wantEvents(t, k, "state-push", "StepStarted", "StepFailed")
	wantEvents(t, k, "apply", "StepStarted", "StepFailed")
}

// TestEventsOfLockedStep has a runtime that fails at once because of the lock, and is started again
// until the lock timeout runs out. The events must show this as one step, which failed.
func TestEventsOfLockedStep(t *testing.T) {
	t.Parallel()
	f, k := harness.ClusterFixture(t, tools.Runtimes(t)[0])
	f.Stub(t, `case $1 in
apply) `+harness.Refused()+` ;;
version) echo '{"terraform_version": "1.12.6"}' ;;
esac
`)
	o := f.Must(t, result.ExitRetry, "apply", "--lock-timeout", "3", "--event-object", aboutConfigMap(t, k))
	if last := o.Result.Steps[len(o.Result.Steps)-1]; last.Attempts < 2 {
		t.Errorf("last step = %+v, want several attempts", last)
	}
	wantEvents(t, k, "apply", "StepStarted", "StepFailed")
}

// wantEvents checks the reasons of the events about a step.
func wantEvents(t *testing.T, k *harness.Kubernetes, step string, reasons ...string) {
	t.Helper()
	events, err := k.Server.Clientset().CoreV1().Events(k.Object.Namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range events.Items {
		if strings.HasPrefix(e.Reason, "Step") && (e.Message == step || strings.HasPrefix(e.Message, step+":")) {
			got = append(got, e.Reason)
		}
	}
	slices.Sort(got)
	slices.Sort(reasons)
	if !slices.Equal(got, reasons) {
		t.Errorf("events about %s: %v, want %v", step, got, reasons)
	}
}
