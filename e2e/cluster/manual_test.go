//go:build e2e

package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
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

// withMirror lets the tutorial's stack spot take its providers from a mirror, because these pods have no internet.
const withMirror = `captf() {
	if [ "$1 $2 $3" = "launch plan spot" ]; then
		kubectl create secret generic mirror --from-file="$mirror/ca" >&2
	fi
	if [ "$1 $3" = "launch spot" ]; then
		set -- "$@" --cli-config "$mirror/cli.tfrc" --job-patch "$mirror/patch.yaml"
	fi
	command captf "$@"
}`

// TestTutorial runs the commands of docs/tutorial.md. They cordon the cluster's only node, so it does not run in parallel.
func TestTutorial(t *testing.T) {
	t.Cleanup(func() { tryKubectl(t, "uncordon", "node0") })
	t.Cleanup(func() { tryKubectl(t, "delete", "namespace", "captf", "--wait=false", "--ignore-not-found") })
	url, ca := serveToPods(t, realProviders(t, "kubernetes", "time"))
	mirror := filetest.Tree(t, map[string]string{"ca": ca, "cli.tfrc": mirrortest.Config(url), "patch.yaml": spotPatch})
	followPages(t, fmt.Sprintf(`cd "$PROJECT"; mirror=%q; %s`, mirror, withMirror), "tutorial.md")
}

// TestTaskPages runs those of the task pages, on a folder that the bare runtime has applied.
func TestTaskPages(t *testing.T) {
	t.Parallel()
	followPages(t, `kubectl config set-context --current --namespace `+newSubject(t, "").object.Namespace+`
image=localhost/captf-opentofu:dev
mkdir envs
cp -r "$PROJECT/examples/tutorial" envs/prod
ln -s "$PROJECT/examples" examples
tofu -chdir=envs/prod init
tofu -chdir=envs/prod apply -auto-approve`, "move-in.md", "plans.md", "outputs.md", "edit-state.md")
}

func TestJobPage(t *testing.T) {
	t.Parallel()
	t.Cleanup(func() { tryKubectl(t, "delete", "namespace", "demo", "--wait=false", "--ignore-not-found") })
	followPages(t, `cd "$PROJECT"`, "job.md")
}

// followPages runs the console blocks of pages in one shell, after the commands in before. Each command
// must succeed and print the lines that its page shows, where … stands for any text.
func followPages(t *testing.T, before string, pages ...string) {
	dir, script := t.TempDir(), `cp "$ADMIN" "$KUBECONFIG"`+"\n"+before+"\n"
	var steps []pageCommand
	for _, page := range pages {
		text, err := os.ReadFile(filepath.Join(tools.Root(t), "docs", page))
		found := consoleBlocks(string(text))
		if len(found) == 0 {
			t.Fatalf("%s has no commands: %v", page, err)
		}
		steps = append(steps, found...)
	}
	for i, step := range steps {
		script += fmt.Sprintf("{ %s} >\"$HOME/%d\" 2>&1\n", step.command, i)
	}
	for name, path := range map[string]string{"captf": tools.Build(t, "./cmd/captf"), "kubectl": tools.Bin(t, "kubectl"), "tofu": tools.Bin(t, "tofu")} {
		if err := os.Symlink(path, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-ec", script)
	shell.Dir, shell.WaitDelay, shell.Env = dir, time.Second, []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "PROJECT=" + tools.Root(t), "CHECKPOINT_DISABLE=1",
		"ADMIN=" + kubeconfig(t), "KUBECONFIG=" + filepath.Join(dir, "kubeconfig"),
	}
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("the shell ends with %v: %s", err, out)
	}
	for i, step := range steps {
		out, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			last, _ := os.ReadFile(filepath.Join(dir, strconv.Itoa(i-1)))
			t.Fatalf("%sdid not run. The command before it printed:\n%s", step.command, last)
		}
		for _, line := range step.shows {
			if !regexp.MustCompile("(?m)^" + strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*") + "$").Match(out) {
				t.Errorf("%sdoes not print %q:\n%s", step.command, line, out)
			}
		}
	}
}
