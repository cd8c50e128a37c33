//go:build integration

package local

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// bare runs the runtime without the runner, in a copy of the fixture's root module, and returns what it has printed.
func bare(t *testing.T, f *harness.Fixture, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), f.Runtime.Path, args...)
	cmd.Dir, cmd.Env = t.TempDir(), append([]string{"HOME=" + f.Files, "CHECKPOINT_DISABLE=1"}, f.Env...)
	if err := os.CopyFS(cmd.Dir, os.DirFS(f.Config)); err != nil {
		t.Fatal(err)
	}
	out, _ := cmd.CombinedOutput()
	return string(out)
}

// Each provisioner reads a list, waits, and writes it back with one more entry.
func TestParallelismOfTheEnvironmentLosesNoChange(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		for _, env := range [][]string{
			{"TF_CLI_ARGS_apply=-parallelism=1"},
			{"TF_CLI_ARGS_apply=-parallelism=3", "TF_CLI_ARGS=-parallelism 1"},
		} {
			f := harness.New(t, runtime, harness.NewLocal)
			f.Env = append(f.Env, env...)
			f.Write(t, "main.tf", `variable "files" {}
resource "terraform_data" "entry" {
  count = 3
  provisioner "local-exec" { command = "cd ${var.files}; list=$(cat list); sleep 0.5; printf %sx $list >list" }
}`)
			for _, apply := range []func(){func() { bare(t, f, "apply", "-auto-approve") }, func() { f.Must(t, 0, "apply") }} {
				harness.Overwrite(t, f.Files+"/list", "")
				apply()
				harness.WantFile(t, f.Files+"/list", "xxx")
			}
		}
	})
}

func TestAdviceForABackendBlockCreatesNothingAgain(t *testing.T) {
	t.Parallel()
	f := harness.New(t, tools.Default(t, "tofu").Runtime, harness.NewLocal)
	const resource = "variable \"files\" {}\nresource \"terraform_data\" \"a\" {}\n"
	f.Write(t, "main.tf", resource+`terraform {
  backend "local" { path = "`+f.Dir+`/my.tfstate" }
}`)
	advice := regexp.MustCompile("`(.*tofu state pull .*)`").FindStringSubmatch(f.Must(t, result.ExitUsage, "apply").Stderr)
	if advice == nil {
		t.Fatal("the refusal has no command")
	}
	const script = `tofu() { "$RUNTIME" -chdir="$MODULE" "$@"; }; statesrv() { "$STATESRV" "$@"; }; tofu init && tofu apply -auto-approve && `
	shell := exec.CommandContext(t.Context(), "sh", "-c", script+advice[1])
	shell.Dir, shell.Env = f.Dir, []string{"RUNTIME=" + f.Runtime.Path, "MODULE=" + f.Config, "STATESRV=" + tools.Build(t, "./cmd/statesrv"), "HOME=" + f.Files}
	if out, err := shell.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", advice[1], err, out)
	}
	f.Write(t, "main.tf", resource)
	harness.WantChanges(t, f.Must(t, 0, "apply"), result.Changes{})
}

func TestErrorSaysAsMuchAsTheBareRuntimes(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Variables(t, map[string]string{"password": `"hunter2-hunter2"`})
		f.Write(t, "main.tf", `variable "files" {}
variable "password" {}
module "m" {
  source   = "./m"
  for_each = toset(["s", "m", "xl"])
  size     = each.key
  hint     = var.password
}`)
		f.Write(t, "m/main.tf", `variable "size" {}
variable "hint" {}
output "cores" { value = { s = 1, m = 2 }[var.size] }
output "wrong" { value = var.size == "xl" ? var.hint + 1 : 0 }`)
		wantQuote := func(name, text string, want bool) {
			t.Helper()
			for _, quote := range []string{"{ s = 1, m = 2 }[var.size]", `var.size is "xl"`, "var.hint is "} {
				if strings.Contains(text, quote) != want {
					t.Errorf("%s: want %s: %t\n%s", name, quote, want, text)
				}
			}
			if strings.Contains(text, "hunter2") && name != "bare" {
				t.Errorf("%s shows the password\n%s", name, text)
			}
		}
		f.Write(t, ".terraform/modules/modules.json", `{"Modules": [{"Key": "", "Dir": "."}, {"Key": "m", "Source": "./m", "Dir": "m"}]}`)
		wantQuote("bare", bare(t, f, "plan", "-no-color"), true)
		for _, op := range []string{"plan", "apply"} {
			o := f.Must(t, 1, op)
			wantQuote("a local "+op, o.Stdout, true)
			wantQuote("its result", o.Raw, false)
		}
		f.Backend = harness.NewOpaque(t, f)
		wantQuote("debug", f.Debug(t, 1).Stdout, true)
		wantQuote("a Job", f.Must(t, 1, "apply").String(), false)
	})
}
