//go:build integration

package launchcmd

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/launch"
)

// attach books the run, so the choice has to outlive the command that made it.
func TestRootAfterASuccess(t *testing.T) {
	for flags, want := range map[string]int{
		"": 1, "--var a=b": 0, "-f DIR": 0, "--cli-config DIR/main.tf.json": 0, "-f DIR --keep-root": 1,
	} {
		term := setUp(t)
		term.must(0, strings.Fields("apply tc/prod --image module --detach "+strings.ReplaceAll(flags, "DIR", term.dir))...)
		term.must(0, "attach", term.end(jobtest.Succeeded))
		roots, err := term.client.CoreV1().Secrets(term.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: launch.LabelConfig})
		if err != nil || len(roots.Items) != want {
			t.Errorf("with %q, %d roots are left, want %d: %v", flags, len(roots.Items), want, err)
		}
	}
}
