//go:build e2e

package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The runner cannot search for a probe_file, so with this patch it asks.
const stopOnUnknown = `
  jobPatch: |
    spec: {template: {spec: {containers: [{name: runner, env: [{name: CAPTF_ON_UNKNOWN, value: stop}]}]}}}
`

// TestQuestionIsAnsweredWithKubectl kills a create whose object then appears. The judge is the provider's ledger.
func TestQuestionIsAnsweredWithKubectl(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t)
	manifest := strings.Replace(filesWorkspace, "{files: {a: one, b: one}}", "{files: {a: one}, delays: [1h]}", 1)
	kubectlIn(t, manifest+stopOnUnknown, "-n", w.object.Namespace, "apply", "-f", "-")
	w.killAfter("a")
	w.await("Ready", "JobFailed")
	if err := os.WriteFile(filepath.Join(w.data, "slow0"), nil, 0o666); err != nil { // the cloud finishes the create
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(w.data, "slow0"), 0o666); err != nil {
		t.Fatal(err)
	}
	w.change(`{"variables":{"delays":["0s"]}}`)
	w.await("Ready", "AnswerNeeded")
	t.Log(w.get("{.status}"))
	if got := w.get("{.status.questions[*]['address','blocks']}"); got != "module.this.probe_file.slow[0] true" {
		t.Fatalf("the questions are %s", got)
	}

	id := w.get("{.status.questions[0].id}")
	out, err := tryKubectl(t, "-n", w.object.Namespace, "patch", "workspace/files", "--type=merge", "-p", `{"spec":{"answers":[{"question":"`+id+`"}]}}`)
	if err == nil || !strings.Contains(out, "either import or dismiss") {
		t.Errorf("an empty answer: %v: %s", err, out)
	}
	w.change(`{"answers":[{"question":"` + id + `","import":"/captf/data/slow0"}]}`)
	w.await("Ready", "Applied")
	w.holds(map[string]string{"a": "one", "slow0": ""})
	if log := w.ledger(t); slices.Contains(log, "create slow0") || w.get("{.status.questions}") != "" {
		t.Errorf("the provider has done %q, and the questions are %s", log, w.get("{.status.questions}"))
	}
	if text := w.kubectl("explain", "workspace.spec.answers"); !strings.Contains(text, "holds once") {
		t.Errorf("kubectl explain says:\n%s", text)
	}

	w.kubectl("delete", "workspace/files", "--timeout="+limit.String())
	w.holds(nil) // so the state had the object
	w.wantNoDenial()
}
