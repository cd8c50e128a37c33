//go:build matrix

package input

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// asking stores the answer of ask.sh. Its argument is more text for the data source.
func asking(more string) string {
	return `variable "commit" { default = "" }
resource "terraform_data" "first" {}
data "external" "a" {
  program = ["sh", "${path.module}/ask.sh"]
  ` + more + `
}
resource "terraform_data" "a" { input = "${var.commit}${jsonencode(data.external.a[*].result)}" }
output "answer" { value = terraform_data.a.input }`
}

func answering(text string) string { return `printf '{"a": "%s"}' "` + text + `"` }

// bareAnswer applies the root in dir without the runner, and returns its output.
func bareAnswer(t *testing.T, f *harness.Fixture, dir string, flags ...string) string {
	t.Helper()
	cmd := exec.Command("sh", "-ec", `{ "$0" init -plugin-dir="$MIRROR"; "$0" apply -auto-approve "$@"; } >&2; "$0" output -raw answer`, f.Runtime.Path)
	cmd.Args = append(cmd.Args, flags...)
	var log strings.Builder
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &log, append(f.Env, "MIRROR="+f.Mirror, "CHECKPOINT_DISABLE=1")
	answer, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	return string(answer)
}

func storedAnswer(t *testing.T, f *harness.Fixture) string {
	t.Helper()
	var state struct {
		Outputs map[string]struct{ Value string }
	}
	if err := json.Unmarshal(f.Backend.State(t), &state); err != nil {
		t.Fatal(err)
	}
	return state.Outputs["answer"].Value
}

func TestQuestionToGitHasTheBareAnswerOrIsRefused(t *testing.T) {
	t.Parallel()
	const (
		head        = "$(git rev-parse HEAD)"
		provisioner = `variable "commit" { default = "" }
resource "terraform_data" "a" {
  count = var.commit == "" ? 1 : 0
  provisioner "local-exec" { command = "sh ask.sh" }
}
output "answer" { value = var.commit }`
	)
	for name, row := range map[string]struct {
		config, script, flag string
		isDownloaded, noGit  bool
		refusal, want        string // without either, the answer is the bare one
	}{
		"tags":          {config: asking("working_dir = path.root"), script: answering("${ENV:-dev}-$(git -C . tag -l 'v*' | tail -n 1)"), refusal: "main.tf:3 asks git"},
		"hidden":        {config: asking(""), script: "cd $(dirname $0); g=gi; " + answering("$(${g}t log)"), refusal: "a program of the plan asks git"},
		"downloaded":    {config: asking(""), script: answering(head), isDownloaded: true, refusal: "main.tf:3 asks git"},
		"read late":     {config: asking("depends_on = [terraform_data.first]"), script: answering(head), refusal: "main.tf:3 asks git"},
		"no git":        {config: asking(""), script: answering(head), noGit: true, refusal: "main.tf:3 asks git"},
		"a provisioner": {config: provisioner, script: answering(head), refusal: "main.tf:4 asks git"},

		"turned off":             {config: asking(`count = var.commit == "" ? 1 : 0`), script: answering(head), flag: "--var=commit=abc"},
		"that without git":       {config: asking(`count = var.commit == "" ? 1 : 0`), script: answering(head), flag: "--var=commit=abc", noGit: true},
		"no provisioner":         {config: provisioner, script: answering(head), flag: "--var=commit=abc"},
		"its own repository":     {config: asking(""), script: "cd $(mktemp -d); git init -qb own; " + answering("$(git branch --show-current)")},
		"the module's":           {config: asking("working_dir = path.module"), script: answering(head), isDownloaded: true},
		"a fallback, downloaded": {config: asking(""), script: answering("$(git rev-parse HEAD || true)"), isDownloaded: true, want: `[{"a":""}]`},
		"a fallback":             {config: asking(""), script: answering("$(git rev-parse HEAD || true)"), want: `[{"a":""}]`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, repos := harness.New(t, tools.AnyRuntime(t), harness.NewStatesrv), gittest.New(t)
			f.Mirror, f.Env = tools.Providers(t), append(f.Env, "TMPDIR="+t.TempDir())
			files := map[string]string{"infra/main.tf": row.config, "infra/ask.sh": row.script}
			if row.isDownloaded {
				repos.Commit("lib", map[string]string{"main.tf": strings.Replace(row.config, `"${path.module}/ask.sh"`, `abspath("${path.module}/ask.sh")`, 1), "ask.sh": row.script})
				files = map[string]string{"infra/main.tf": `module "m" { source = "git::file://` + repos.Git("lib", "rev-parse", "--show-toplevel") + `" }` + "\n" + `output "answer" { value = module.m.answer }`}
			}
			repos.Commit("repo", files)
			repos.Git("repo", "tag", "v1")
			repos.Git("repo", "reset", "--hard")
			dir, path := filepath.Join(repos.Git("repo", "rev-parse", "--show-toplevel"), "infra"), f.Env
			if row.noGit {
				bin := t.TempDir()
				if err := os.Symlink("/bin/sh", bin+"/sh"); err != nil {
					t.Fatal(err)
				}
				f.Env = append([]string{"PATH=" + bin}, f.Env[1:]...)
			}
			flags := append(strings.Fields(row.flag), "--root", dir, "--config", t.TempDir(), "--module", naming.ModulePath)
			if row.refusal != "" {
				o := f.Must(t, result.ExitUsage, "apply", flags...)
				if harness.CheckText(t, o.Result.Error.Tail, []string{row.refusal}); strings.Contains(o.Steps(), "apply") {
					t.Errorf("the steps were %s", o.Steps())
				}
				return
			}
			f.Must(t, 0, "apply", flags...)
			want := row.want
			if f.Env = path; want == "" {
				want = bareAnswer(t, f, dir, strings.Fields(row.flag)...)
			}
			if got := storedAnswer(t, f); got != want {
				t.Errorf("the answer is %s, want %s", got, want)
			}
		})
	}
}

func TestLocalRunInASubfolderRefusesOnlyARelativePath(t *testing.T) {
	t.Parallel()
	f, repos := harness.New(t, tools.AnyRuntime(t), harness.Backends["local"]), gittest.New(t)
	f.Mirror = tools.Providers(t)
	repos.Commit("repo", map[string]string{"infra/main.tf": asking(""), "app/main.py": ""})
	repos.Git("repo", "reset", "--hard")
	dir := filepath.Join(repos.Git("repo", "rev-parse", "--show-toplevel"), "infra")
	work := dir + "/.captf/work" // inside the repository, as by default

	filetest.Put(t, dir+"/ask.sh", answering("$(git log -1 --format=%H -- ../app)"))
	harness.CheckText(t, f.Must(t, result.ExitUsage, "apply", "--module", dir, "--workdir", work).Result.Error.Tail, []string{"main.tf:3 asks git about a relative path"})

	filetest.Put(t, dir+"/ask.sh", answering(`$(git -C "$(git rev-parse --show-toplevel)" log -1 --format=%H -- app)`))
	harness.CheckText(t, f.Must(t, 0, "apply", "--module", dir, "--workdir", work).Stdout, []string{repos.Git("repo", "rev-parse", "HEAD")})
}

func TestRootFromGitGetsTheAnswersOfAClone(t *testing.T) {
	t.Parallel()
	f, repos := harness.New(t, tools.AnyRuntime(t), harness.NewStatesrv), gittest.New(t)
	server, trust := gittest.HTTPS(t, repos.Handler())
	f.Mirror, f.Env = tools.Providers(t), append(f.Env, trust, gitsource.EnvToken+"="+gittest.Token)
	questions := "$(git describe --always --tags --dirty) $(git rev-parse --abbrev-ref HEAD) $(git rev-list --count HEAD) $(git show v1:old)"
	repos.Commit("repo", map[string]string{"infra/main.tf": asking(""), "infra/ask.sh": answering(questions), "old": "first"})
	repos.Git("repo", "config", "uploadpack.allowFilter", "true")
	repos.Git("repo", "tag", "v1")
	repos.Commit("repo", map[string]string{"old": "second"})
	repos.Git("repo", "branch", "release/a")
	repos.Commit("repo", map[string]string{"old": "third"})
	for _, ref := range []string{"", "release/a", "v1"} {
		clone := t.TempDir()
		repos.Git("repo", "clone", "-q", ".", clone)
		source := server + "/repo//infra"
		if ref != "" {
			repos.Git("repo", "-C", clone, "checkout", "-q", ref)
			source += "?ref=" + ref
		}
		f.Must(t, 0, "apply", fromGit(t, source)...)
		if got, want := storedAnswer(t, f), bareAnswer(t, f, clone+"/infra"); got != want || !strings.Contains(got, "v1") {
			t.Errorf("ref %q: the answer is %s, want %s", ref, got, want)
		}
	}
}

func TestVariableFromTwoSourcesInARootThatListsItsFolder(t *testing.T) {
	t.Parallel()
	for _, release := range tools.Releases(t) {
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, release.Runtime, harness.NewStatesrv)
			f.Env = append(f.Env, "TF_VAR_v=environment")
			files := map[string]string{"main.tf": `variable "v" {}` + "\n" + `output "answer" { value = "${var.v} ${length(fileset(".", "*.tfvars*"))}" }`}
			f.Must(t, 0, "apply", "--var=v=flag", "--pass-env=TF_VAR_v", "--guard-deletes", "--root", filetest.Tree(t, files), "--config", t.TempDir(), "--module", naming.ModulePath)
			if got, want := storedAnswer(t, f), bareAnswer(t, f, filetest.Tree(t, files), "-var=v=flag"); got != want {
				t.Errorf("the output is %s, want %s", got, want)
			}
		})
	}
}
