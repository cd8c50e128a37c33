//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// pageCommand is a command of a page, with the lines of its output that the page shows.
type pageCommand struct {
	command string
	shows   []string
}

func consoleBlocks(page string) (all []pageCommand) {
	for _, rest := range strings.Split(page, "```console\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		for line := range strings.Lines(block) {
			if command, isCommand := strings.CutPrefix(line, "$ "); isCommand {
				all = append(all, pageCommand{command: command})
			} else {
				all[len(all)-1].shows = append(all[len(all)-1].shows, strings.TrimSuffix(line, "\n"))
			}
		}
	}
	return all
}

// TestTutorial runs the commands of docs/tutorial.md in one shell. Each must succeed, and print the lines
// that the page shows, where … stands for any text.
func TestTutorial(t *testing.T) {
	t.Parallel()
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	steps, dir := consoleBlocks(read(filepath.Join(tools.Root(t), "docs", "tutorial.md"))), t.TempDir()
	if len(steps) < 10 {
		t.Fatalf("the page has only %d commands", len(steps))
	}
	script := `cp "$ADMIN" "$KUBECONFIG"; mkdir "$OUT/bin"; ln -s "$CAPTF" "$OUT/bin/captf"; ln -s "$KUBECTL" "$OUT/bin/kubectl"; PATH=$OUT/bin:$PATH` + "\n"
	for i, step := range steps {
		script += fmt.Sprintf("{ %s} >\"$OUT/%d\" 2>&1\n", step.command, i)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-ec", script)
	shell.Dir, shell.Env = tools.Root(t), []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "OUT=" + dir, "ADMIN=" + kubeconfig(t), "KUBECONFIG=" + filepath.Join(dir, "kubeconfig"),
		"CAPTF=" + tools.Build(t, "./cmd/captf"), "KUBECTL=" + tools.Bin(t, "kubectl"),
	}
	t.Cleanup(func() { tryKubectl(t, "delete", "namespace", "captf", "--wait=false", "--ignore-not-found") })
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("the shell ends with %v: %s", err, out)
	}
	for i, step := range steps {
		out := read(filepath.Join(dir, fmt.Sprint(i)))
		for _, line := range step.shows {
			if !regexp.MustCompile("(?m)^" + strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*") + "$").MatchString(out) {
				t.Errorf("%sdoes not print %q:\n%s", step.command, line, out)
			}
		}
	}
}
