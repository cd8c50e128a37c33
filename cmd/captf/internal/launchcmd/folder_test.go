//go:build integration

package launchcmd

import (
	"path/filepath"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
)

func TestPathFromVariable(t *testing.T) {
	term := setUp(t)
	top := filetest.Tree(t, map[string]string{
		"prod/main.tf":    "variable \"dir\" {}\nlocals { a = fileset(var.dir, \"*.json\") }",
		"policies/a.json": "",
	})
	term.dir = filepath.Join(top, "prod")
	term.must(2, term.args("plan", "--dry-run", "--pass-env", "TF_VAR_dir")...)
	term.says(term.err, "main.tf:2 looks for files", "--include")
	term.must(0, term.args("plan", "--dry-run", "--pass-env", "TF_VAR_dir", "--include", filepath.Join(top, "policies"))...)

	term.applies("--image one --var dir=../policies -f "+term.dir, jobtest.Succeeded)
	term.must(0, term.args("drift", "--dry-run")...)
	term.says(term.err, `also gets ["../policies"]`)
}

func TestFolderIsNotRenamedUnasked(t *testing.T) {
	term := setUp(t)
	term.dir = filepath.Join(filetest.Tree(t, map[string]string{"prod/main.tf": "locals { name = basename(path.cwd) }"}), "prod")
	term.applies("--image one --folder-name root -f "+term.dir, jobtest.Succeeded)
	term.must(2, term.args("apply", "--dry-run")...)
	term.says(term.err, "--folder-name root", "--folder-name prod")
	term.must(0, term.args("apply", "--dry-run", "--folder-name", "prod")...)
	term.says(term.out, "root.tar.gz//prod\n")
}
