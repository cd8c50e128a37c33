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

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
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

// varying has the parts of a line that differ from run to run: a time, an age, the ID of a run, a commit, and the
// padding of a table's column. A page shows the values of one run, or … for any text.
var varying = []*regexp.Regexp{
	regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ`),
	regexp.MustCompile(`\b(?:\d+m)?\d+[sm]\b`),
	regexp.MustCompile(`\b[0-9a-f]{8}\b(?:\+changes)?`),
	regexp.MustCompile(`  +`),
}

// printsLine reports whether an output has the whole line that a page shows, apart from what varies.
func printsLine(out, shown string) bool {
	for i, part := range varying {
		mark := fmt.Sprintf("<%d>", i)
		out, shown = part.ReplaceAllString(out, mark), part.ReplaceAllString(shown, mark)
	}
	return regexp.MustCompile("(?m)^" + strings.ReplaceAll(regexp.QuoteMeta(shown), "…", ".*") + "$").MatchString(out)
}

// withMirror lets the tutorial's stack spot take its providers from a mirror, because these pods have no internet.
// With -short it saves the time of that stack's destroy, since the tutorial destroys another stack too.
const withMirror = `captf() {
	if [ "$short $1 $2 $3" = "true launch destroy spot" ]; then
		return
	fi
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
	deleteAtEnd(t, "captf")
	url, ca := serveToPods(t, realProviders(t, "kubernetes", "time"))
	mirror := filetest.Tree(t, map[string]string{"ca": ca, "cli.tfrc": mirrortest.Config(url), "patch.yaml": spotPatch})
	printed := followPages(t, fmt.Sprintf(`cd "$PROJECT"; mirror=%q; short=%t; %s`, mirror, testing.Short(), withMirror), "tutorial.md")
	ofEvictionKillOrDrift := regexp.MustCompile(`asked to stop|so an apply makes new ones|objects were not found .*: kubernetes_secret_v1.second`)
	for _, line := range regexp.MustCompile(`(?m)^(warning:|.*level=WARN).*`).FindAllString(printed, -1) {
		if !ofEvictionKillOrDrift.MatchString(line) {
			t.Errorf("a new user is warned: %s", line)
		}
	}
}

// TestControllerPage uses the tutorial's namespace, so it runs after that test, and not in parallel.
func TestControllerPage(t *testing.T) {
	deleteAtEnd(t, "captf")
	followPages(t, `cd "$PROJECT"; kubectl delete namespace captf --ignore-not-found`, "controller.md", "install.md")
	if left := kubectl(t, "-n", "captf", "get", "secrets", "-l", "tfstate=true", "-o", "name"); !strings.Contains(left, "secret/tfstate-") {
		t.Errorf("no state has outlived the commands that uninstall: %q", left)
	}
}

// TestTaskPages runs each guide for the CLI in a namespace of its own, beside a folder that the bare runtime has applied.
func TestTaskPages(t *testing.T) {
	t.Parallel()
	setUp := func(s *subject) string {
		return `kubectl config set-context --current --namespace ` + s.object.Namespace + `
mkdir envs
cp -r "$PROJECT/examples/tutorial" envs/prod
ln -s "$PROJECT/examples" examples
tofu -chdir=envs/prod init
tofu -chdir=envs/prod apply -auto-approve
`
	}
	withStackFile := func(page, folder string) string {
		return fmt.Sprintf("cp -r \"$PROJECT/examples/tutorial\" %s\ncat >captf.yaml <<'END'\n%sEND\n", folder, yamlOfPage(t, page, ""))
	}
	for page, more := range map[string]string{
		"launch.md": "", "modules.md": "", "pipelines.md": "", "plans.md": withStackFile("plans.md", "envs/web"), "production.md": "",
	} {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			followPages(t, setUp(newSubject(t, ""))+more, page)
		})
	}
	ofStatePage := withStackFile("state.md", "envs/trial")
	// The page ends by applying and removing the stack trial. That must leave the namespace, with its other stacks, as it was.
	t.Run("state.md", func(t *testing.T) {
		t.Parallel()
		const kinds = "secrets,configmaps,leases,jobs,pods"
		const format = `jsonpath={range .items[*]}{.kind} {.metadata.name} {.metadata.uid}{"\n"}{end}`
		s, listing := newSubject(t, ""), filepath.Join(t.TempDir(), "before")
		followPages(t, setUp(s)+ofStatePage+fmt.Sprintf(`captf() {
	if [ "$1 $2 $3" = "launch apply trial" ]; then kubectl get %s -o '%s' >%q; fi
	command captf "$@"
}`, kinds, format, listing), "state.md")
		before, err := os.ReadFile(listing)
		if err != nil {
			t.Fatal(err)
		}
		var left string
		// Kubernetes removes what the Jobs own a moment after the Jobs.
		err = wait.PollUntilContextTimeout(t.Context(), time.Second, time.Minute, true, func(context.Context) (bool, error) {
			left = s.kubectl(t, "get", kinds, "-o", format)
			return left == string(before), nil
		})
		if err != nil {
			t.Errorf("the namespace has:\n%s\nwant:\n%s", left, before)
		}
	})
}

func TestJobPage(t *testing.T) {
	t.Parallel()
	deleteAtEnd(t, "demo")
	followPages(t, `cd "$PROJECT"`, "job.md")
}

func TestScriptOfTheJobPageOutlivesAnEviction(t *testing.T) {
	t.Parallel()
	s := newSubject(t, "opentofu")
	s.kubectl(t, "create", "configmap", "demo-root", "--from-literal=main.tf="+`
resource "terraform_data" "first" {}
resource "terraform_data" "second" {
  depends_on = [terraform_data.first]
  provisioner "local-exec" { command = "cd `+dataDir+`; [ -e began ] || { : >began; sleep 600; }" }
}`)
	job := s.applyExample(t, "demo-apply", func(job *batchv1.JobSpec) {
		s.withData(&job.Template.Spec)
		containerOfJobPage(t, "## A script around the runner", &job.Template.Spec.Containers[0])
	})
	poll(t, "the provisioner", func(context.Context) (bool, error) { return s.made("began"), nil })
	first := s.evictPod(t, job)
	s.succeeds(t, job)
	if end := terminated(s.pods.all()[first]); end == nil || end.ExitCode != result.ExitRetry {
		t.Errorf("the script has not passed on the signal and the exit code: %+v", end)
	}
	s.captfSays(t, "lock show demo", "Free")
	wantSaid(t, s.logs(t), "your steps after the apply, with /captf/work/outputs.json")
}

// containerOfJobPage sets the fields that the first manifest after this text has.
func containerOfJobPage(t *testing.T, after string, container *corev1.Container) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(yamlOfPage(t, "job.md", after)), container); err != nil {
		t.Fatalf("the page has no container after %q: %v", after, err)
	}
}

// yamlOfPage returns the first block of YAML after this text.
func yamlOfPage(t *testing.T, name, after string) string {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(tools.Root(t), "docs", name))
	_, rest, _ := strings.Cut(string(page), after)
	_, rest, _ = strings.Cut(rest, "```yaml\n")
	block, _, found := strings.Cut(rest, "```")
	if err != nil || !found {
		t.Fatalf("%s has no YAML after %q: %v", name, after, err)
	}
	return block
}

// followPages runs the console blocks of pages in one shell, after the commands in before. Each command
// must succeed and print the lines that its page shows (see [printsLine]).
func followPages(t *testing.T, before string, pages ...string) (printed string) {
	dir := t.TempDir()
	for name, path := range map[string]string{"captf": tools.Build(t, "./cmd/captf"), "kubectl": tools.Bin(t, "kubectl"), "tofu": tools.Bin(t, "tofu")} {
		if err := os.Symlink(path, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	prepare := func(shell *exec.Cmd) {
		shell.Env = []string{
			"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=" + dir, "PROJECT=" + tools.Root(t), "CHECKPOINT_DISABLE=1",
			"ADMIN=" + kubeconfig(t), "KUBECONFIG=" + filepath.Join(dir, "kubeconfig"),
		}
	}
	return followPagesIn(t, dir, prepare, `cp "$ADMIN" "$KUBECONFIG"`+"\n"+before, pages...)
}

// followPagesIn does that in a shell to which prepare gives its programs, and dir as its home.
func followPagesIn(t *testing.T, dir string, prepare func(shell *exec.Cmd), before string, pages ...string) (printed string) {
	script := before + "\n"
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
	ctx, cancel := context.WithTimeout(t.Context(), 3*limit)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-ec", script)
	shell.Dir, shell.WaitDelay = dir, time.Second
	prepare(shell)
	if out, err := shell.CombinedOutput(); err != nil {
		t.Errorf("the shell ends with %v: %s", err, out)
	}
	for i, step := range steps {
		out, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			last, _ := os.ReadFile(filepath.Join(dir, strconv.Itoa(i-1)))
			t.Fatalf("%sdid not run. The command before it printed:\n%s", step.command, last)
		}
		printed += string(out)
		for _, line := range step.shows {
			if !printsLine(string(out), line) {
				t.Errorf("%sdoes not print %q:\n%s", step.command, line, out)
			}
		}
	}
	return printed
}
