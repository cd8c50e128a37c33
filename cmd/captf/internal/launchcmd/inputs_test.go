//go:build integration

package launchcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/jobtest"
)

func TestAnotherFolderIsNamed(t *testing.T) {
	term, repos := setUp(t), gittest.New(t)
	clone := func(name string) string {
		repos.Commit(name, map[string]string{"prod/app/main.tf": "#", "staging/app/main.tf": "#"})
		repos.Git(name, "reset", "--hard")
		return repos.Git(name, "rev-parse", "--show-toplevel")
	}
	term.applies("--image one -f "+clone("first")+"/prod/app", jobtest.Succeeded)
	second := clone("second")
	for _, top := range []string{second, filetest.Tree(t, map[string]string{"prod/app/main.tf": "#"})} {
		term.must(0, "plan", "tc/prod", "--dry-run", "-f", top+"/prod/app")
	}
	if strings.Contains(term.err.String(), "had the folder") {
		t.Errorf("a copy counts as another folder:\n%s", term.err)
	}
	term.must(0, "plan", "tc/prod", "--dry-run", "-f", second+"/staging/app")
	term.says(term.err, `had the folder "prod/app", and this run has "staging/app"`)
}

func TestFolderOfAnotherEnvironmentNeedsAnApproval(t *testing.T) {
	files := map[string]string{"envs/prod/main.tf": "#", "envs/stage/main.tf": "#"}
	repos := gittest.New(t)
	repos.Commit("infra", files)
	repos.Git("infra", "reset", "--hard")
	for name, top := range map[string]string{"in git": repos.Git("infra", "rev-parse", "--show-toplevel"), "without git": filetest.Tree(t, files)} {
		t.Run(name, func(t *testing.T) {
			term := setUp(t)
			term.kubelet.Resources = 1
			term.dir = top + "/envs/prod"
			term.applies("--image one -f "+term.dir, jobtest.Succeeded)
			term.must(0, term.args("apply", "--dry-run")...)

			term.dir = top + "/envs/stage"
			term.must(2, term.args("apply", "--detach")...)
			term.says(term.err, "another environment", "--approve")
			term.must(0, term.args("apply", "--dry-run", "--approve", "p3:"+strings.Repeat("0", 64))...)
			term.must(0, term.args("destroy", "--dry-run")...)

			term.dir = top + "/envs/live"
			if err := os.Rename(top+"/envs/prod", term.dir); err != nil {
				t.Fatal(err)
			}
			term.must(0, term.args("apply", "--dry-run")...)
		})
	}
}

func TestPrivateFileStopsOnlyAnApplyAndItsPlan(t *testing.T) {
	term, repos := setUp(t), gittest.New(t)
	repos.Commit("infra", map[string]string{"main.tf": "variable \"a\" {}\nvariable \"b\" {}"})
	repos.Git("infra", "reset", "--hard")
	term.dir = repos.Git("infra", "rev-parse", "--show-toplevel")
	values := term.write("prod.tfvars", "a = 1\nb = 2")
	term.must(0, term.args("apply", "--dry-run", "--var-file", values)...)

	private := term.write(".env", "TOKEN=hunter2")
	for _, op := range []string{"plan", "apply"} {
		term.clear()
		term.must(2, term.args(op, "--detach", "--var-file", values)...)
		term.says(term.err, `[".env"]`, ".terraformignore", "--include "+private)
	}
	term.must(0, term.args("apply", "--dry-run", "--var-file", values, "--include", private)...)
	term.must(0, term.args("plan", "--dry-run", "--destroy")...)
	term.must(0, term.args("destroy", "--detach")...)
}

func TestCloudBlockIsRefusedBeforeTheUpload(t *testing.T) {
	term := setUp(t)
	term.write("cloud.tf", "terraform {\n  cloud {}\n}")
	term.must(2, term.args("apply", "--detach")...)
	term.says(term.err, "cloud.tf has a cloud block", "state pull | captf state push -n "+term.namespace+" tc/prod -")
	if len(term.jobs()) > 0 {
		t.Error("there is a Job")
	}
}

func TestShellVariableChoosesTheUpload(t *testing.T) {
	term := setUp(t)
	term.dir = filepath.Join(filetest.Tree(t, map[string]string{
		"prod/main.tf":    "variable \"dirs\" { type = list(string) }\nlocals { a = fileset(var.dirs[0], \"*\") }",
		"policies/a.json": "",
	}), "prod")
	t.Setenv("TF_VAR_dirs", `["../policies"]`)
	term.must(0, term.args("plan", "--dry-run")...)
	term.says(term.err, `also gets ["../policies"]`)

	t.Setenv("TF_VAR_dirs", `["hunter2`)
	term.must(2, term.args("plan", "--dry-run")...)
	term.must(0, "plan", "tc/prod", "--image", "one", "--root", "/infra", "--dry-run")
	term.says(term.err, "known only with -f (use --var): TF_VAR_dirs")
	if strings.Contains(term.err.String(), "hunter2") {
		t.Errorf("a value is printed:\n%s", term.err)
	}
}
