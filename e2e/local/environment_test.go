//go:build integration

package local

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// perEnvironment has a file for as long as the resource of an environment exists.
const perEnvironment = `
variable "files" {}
variable "name" {}
resource "terraform_data" "a" {
  triggers_replace = "${var.files}/${var.name}"
  provisioner "local-exec" { command = "touch '${self.triggers_replace}'" }
  provisioner "local-exec" {
    when    = destroy
    command = "rm '${self.triggers_replace}'"
  }
}`

func wantExisting(t *testing.T, f *harness.Fixture, want ...string) {
	t.Helper()
	entries, err := os.ReadDir(f.Files)
	if err != nil || !slices.EqualFunc(entries, want, func(e os.DirEntry, name string) bool { return e.Name() == name }) {
		t.Fatalf("%v exist, want %v: %v", entries, want, err)
	}
}

func wantSaid(t *testing.T, text string, want ...string) {
	t.Helper()
	for _, words := range want {
		if !strings.Contains(text, words) {
			t.Errorf("no %q in\n%s", words, text)
		}
	}
}

func TestSeveralStates(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Runtimes(t)[0], harness.NewLocal)
	f.Write(t, "main.tf", perEnvironment)
	wantSaid(t, f.Must(t, 0, "apply", "--var", "name=plain").Stderr, "starts with an empty state")
	wantSaid(t, f.Must(t, 0, "apply", "--state", "prod", "--var", "name=prod").Stderr, "starts from an empty state")
	f.Must(t, 0, "apply", "--state", "dev", "--var", "name=dev")
	wantExisting(t, f, "dev", "plain", "prod")

	f.Must(t, 0, "destroy", "--state", "default", "--var", "name=plain")
	o := f.Must(t, 0, "destroy", "--state", "dev", "--var", "name=dev")
	wantSaid(t, o.Stdout, "destroy config (dev): ", filepath.Join(".captf", "env", "dev", "state", "config"))
	wantExisting(t, f, "prod")

	for _, name := range []string{"../prod", "Prod", "a/b", ".."} {
		if o := f.Run(t, "apply", "--state", name); o.Code != result.ExitUsage || !strings.Contains(o.LastLine(), "--state") {
			t.Errorf("--state %s: exit %d\n%s", name, o.Code, o)
		}
	}
	f.Dir = f.Config // from inside the module it is the same state
	f.Must(t, 0, "destroy", "--state", "prod", "--var", "name=prod")
	wantExisting(t, f)
}

func TestAnotherWorkspaceDeletesNothing(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Runtimes(t)[1], harness.NewLocal)
	f.Write(t, "main.tf", perEnvironment)
	env := f.Env
	in := func(workspace string, code int, op, name string) harness.Outcome {
		t.Helper()
		f.Env = append(slices.Clip(env), "TF_WORKSPACE="+workspace)
		return f.Must(t, code, op, "--var", "name="+name)
	}
	wantSaid(t, in("prod", 0, "apply", "prod").Stderr, "TF_WORKSPACE is dropped")
	o := in("dev", result.ExitPerson, "apply", "dev")
	wantSaid(t, o.LastLine(), `"prod"`, `"dev"`, "--state")
	wantSaid(t, o.Stdout, "deletes or replaces:\n  - terraform_data.a (replace)")
	wantSaid(t, in("dev", result.ExitPerson, "destroy", "dev").LastLine(), "--state")
	in("", result.ExitPerson, "destroy", "dev")
	wantExisting(t, f, "prod")

	in("prod", 0, "apply", "renamed")
	wantExisting(t, f, "renamed")
}
