//go:build integration

package cli

import (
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
