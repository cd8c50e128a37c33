//go:build integration

package compat

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/question"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/naming"
)

// TestAsked reads what 8d9c554f has recorded of a plain Job's runs, of open actions, and of a controller's questions.
// TestRetryOfAReleasedRunner in package resume reads the inputs of the update.
func TestAsked(t *testing.T) {
	f := newFleet(unpack(t, "asked.tar.gz"), kubetest.Shared(t))
	f.loadWorkspaces() // with its answers
	f.wantAnswers()

	const list = "captf state recover plain -n fleet"
	for _, at := range []string{"action.local_command.migrate", "probe_file.page"} {
		before, after := f.run(0, list), f.run(0, list+" --dismiss "+at)
		if !strings.Contains(before, at) || strings.Contains(after, at) {
			t.Errorf("before the dismissal of %s:\n%safter it:\n%s", at, before, after)
		}
	}

	const suffix, answered = "bc8933871d83496e-wc2c92", "q-tfrxzx4lpw" // of the Workspace, and in its spec
	secrets := f.server.Clientset().CoreV1().Secrets("fleet")
	first, err := secrets.Get(t.Context(), naming.StateSecret(suffix, 0), metav1.GetOptions{})
	check(t, err)
	ledger, err := store.Store{Secrets: secrets}.Approvals(suffix).Read(t.Context())
	check(t, err)
	facts, record := question.Facts{Approvals: ledger}, question.Decode(first.Annotations[question.Annotation])
	if open := facts.Open(); len(open) != 1 || record.Next(facts, record.Job, false).IDs[open[0].Key] != answered {
		t.Errorf("the answer to %s fits none of %+v", answered, open)
	}
}
