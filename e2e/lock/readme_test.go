//go:build integration

package lock

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// The README links to the first command of the runner's page, which this test pastes into a shell.
func TestCommandOfTheReadme(t *testing.T) {
	t.Parallel()
	read := func(path ...string) string {
		text, err := os.ReadFile(filepath.Join(path...))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	rest := read(tools.Root(t), "docs", "reference", "runner.md")
	command := strings.Split(rest, "```")[1]

	tofu := tools.Default(t, "tofu").Runtime
	f, k := harness.ClusterFixture(t, tofu)
	k.Hold(t, harness.StaleID, "runner@gone")
	here := strings.NewReplacer(
		"bin/captf-runner run", tools.Build(t, "./cmd/captf-runner")+" run", "--bin tofu", "--bin "+tools.Bin(t, "tofu"), "examples/", tools.Root(t)+"/examples/",
		"first-try", k.Suffix, "Secret captf/", "Secret "+k.Object.Namespace+"/", "namespace=captf", "namespace="+k.Object.Namespace, "$HOME/.kube/config", k.Kubeconfig)
	shell := exec.CommandContext(t.Context(), "sh", "-c", here.Replace(command))
	shell.Dir = f.Dir
	shell.Env = []string{"LOCK_ID=" + harness.StaleID, "PATH=" + os.Getenv("PATH"), "HOME=" + filetest.Tree(t, map[string]string{".kube/config": "", ".gitconfig": ""})}
	dry := exec.CommandContext(t.Context(), "sh", "-c", strings.TrimSpace(here.Replace(command))+" --dry-run")
	dry.Dir, dry.Env = shell.Dir, shell.Env
	shown := regexp.QuoteMeta(here.Replace(strings.TrimPrefix(strings.Split(rest, "```")[3], "text\n")))
	if out, err := dry.Output(); err != nil || !regexp.MustCompile("^"+strings.ReplaceAll(shown, "…", ".*")+"$").Match(out) {
		t.Errorf("the page shows another dry run: %v\n%s", err, out)
	}
	if out, err := shell.CombinedOutput(); err != nil || strings.Contains(string(out), "level=WARN") {
		t.Fatalf("%v\n%s", err, out)
	}
	written := read(f.Dir, "result.json")
	for _, shown := range []string{`"version":1`, `"op":"apply"`, `"error":null`, `"changes":{"add":1`, `"forceUnlock":{`, `"outcome":"` + string(result.OutcomeReleased)} {
		if !strings.Contains(written, shown) {
			t.Errorf("the result lacks %s: %s", shown, written)
		}
	}
}
