package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

// A Job that exits with 0 is complete, so it must have taken its later steps.
func TestScriptOfTheJobPageSucceedsOnlyAfterItsLaterSteps(t *testing.T) {
	page, err := os.ReadFile("job.md")
	if err != nil {
		t.Fatal(err)
	}
	_, script, _ := strings.Cut(string(page), "args:\n  - |\n")
	script, _, _ = strings.Cut(script, "```")
	dir := t.TempDir()
	script = strings.Replace(script, "/captf-runner", "sh runner", 1)
	script = strings.Replace(script, "wait $! || ", ": >trapped; wait $! || ", 1)
	const evicted = `; until [ -e trapped ]; do sleep 0.01; done; kill -TERM $PPID; while :; do sleep 0.01; done`
	for runner, want := range map[string]int{"exit 0": 0, "exit 1": 1, "trap 'exit 0' TERM" + evicted: 3, "trap 'exit 4' TERM" + evicted: 4} {
		filetest.Put(t, filepath.Join(dir, "runner"), runner)
		_ = os.Remove(filepath.Join(dir, "trapped"))
		sh := exec.CommandContext(t.Context(), "sh", "-c", script)
		sh.Dir = dir
		out, _ := sh.CombinedOutput()
		if got := sh.ProcessState.ExitCode(); got != want || strings.Contains(string(out), "steps after") != (want == 0) {
			t.Errorf("with the runner %q: exit %d, want %d:\n%s", runner, got, want, out)
		}
	}
}
