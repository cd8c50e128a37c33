//go:build integration

package launchcmd

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
)

func TestBackendConfigAsForInit(t *testing.T) {
	term := setUp(t)
	term.write("backend.tf", "terraform {\n backend \"s3\" { region = \"a\" }\n}")
	filetest.Put(t, filepath.Join(term.dir, ".terraform/terraform.tfstate"), `{"backend":{"config":{"key":"prod.tfstate","secret_key":"hunter2"}}}`)
	file := term.write("prod.tfbackend", "# the state\nkey = \"prod.tfstate\"\nbucket = \"a\"\nencrypt = true\nprofile = null\n")
	term.must(0, term.args("plan", "--dry-run", "--backend-config", file, "--backend-config", "bucket=b")...)
	term.says(term.out, "--backend-config=bucket=b\n", "--backend-config=encrypt=true\n", "--backend-config=key=prod.tfstate\n")
	if strings.Contains(term.out.String(), "profile=") {
		t.Errorf("the Job gets a null as text:\n%s", term.out)
	}
	if strings.Contains(term.err.String(), "empty one") {
		t.Errorf("its state may have resources, but the launch says:\n%s", term.err)
	}
	term.must(2, term.args("plan", "--dry-run", "--backend-config", file, "--backend-config", "secret_key=hunter2")...)
	term.says(term.err, "secret_key has a credential")
	term.must(2, term.args("plan", "--dry-run", "--backend-config", term.write("null.tfbackend", "region = null"))...)
	term.says(term.err, "region is null")

	t.Setenv("TF_WORKSPACE", "blue")
	term.must(2, term.args("plan", "--dry-run", "--backend-config", file)...)
	term.says(term.err, `TF_WORKSPACE selects the workspace "blue"`)
	term.must(0, term.args("plan", "--dry-run", "--backend-config", file, "--workspace", "blue")...)
	term.says(term.out, "--workspace=blue\n")
}

func TestShellsWorkspaceDoesNotChooseAState(t *testing.T) {
	term := setUp(t)
	apply := func(code int, workspace string, more ...string) {
		t.Helper()
		t.Setenv("TF_WORKSPACE", workspace)
		term.must(code, term.args("apply", append(more, "--dry-run")...)...)
	}
	for _, workspace := range []string{"prod", ""} { // a colleague without the variable changes nothing
		t.Setenv("TF_WORKSPACE", workspace)
		term.applies("--image one -f "+term.dir, jobtest.Succeeded)
	}
	apply(0, "prod")
	apply(2, "default")
	apply(2, "stage")
	term.says(term.err, `is "stage", and was "prod"`)
	apply(0, "stage", "--approve", "p3:"+strings.Repeat("0", 64))
	term.must(0, term.args("destroy", "--dry-run")...)

	term.write("name.tf", "locals { name = terraform.workspace }")
	apply(2, "prod")
	term.says(term.err, "--workspace default")
	apply(0, "prod", "--workspace", "default")
	apply(0, "")
}
