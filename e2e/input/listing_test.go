//go:build integration

package input

import (
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const listsJSON = `variable "files" {}
variable "v" { default = "default" }
locals { here = path.module }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "printf %s '${var.v} ${join(" ", fileset(local.here, "*.json"))}' >${var.files}/seen" }
}
`

func TestRootDoesNotListTheRunnersFiles(t *testing.T) {
	t.Parallel()
	harness.EachRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f := harness.New(t, runtime, harness.NewLocal)
		f.Write(t, "main.tf", listsJSON)
		f.Write(t, "z.auto.tfvars", `v = "file"`)
		// The apply of a saved plan needs the variables again: an ephemeral one, and with OpenTofu one that overrides a file.
		isEphemeral := runtime.Name == "terraform" && tools.Default(t, "terraform").Since("terraform", "1.10")
		f.Write(t, "e.tf", map[bool]string{true: `variable "e" { ephemeral = true }`, false: `variable "e" {}`}[isEphemeral])
		hash := f.Must(t, 0, "plan", "--var=e=1", "--var=v=first", "--var=v=flag").Result.Plan.Hash
		f.Must(t, 0, "apply", "--var=e=1", "--var=v=flag", "--expect-plan", hash)
		harness.WantFile(t, f.Files+"/seen", "flag terraform.tfvars.json")
		if left, _ := os.ReadDir(f.Config); len(left) != 4 {
			t.Errorf("the module has %v", left)
		}

		f.Backend = harness.NewOpaque(t, f)
		f.Write(t, "output.tf", `output "seen" { value = "${var.v} ${length(fileset(".", "*.auto.tfvars*"))}" }`)
		if o := f.Debug(t, 0, "--var=e=1", "--var=v=flag", "sh", "-ec", "tofu plan; echo var.v | tofu console"); !strings.Contains(o.Stdout, `"flag 1"`) || !strings.Contains(o.Stdout, `"flag"`) {
			t.Errorf("debug has other variables than a run\n%s", o)
		}
	})
}

func TestEarlyVariableIsNeitherLostNorListed(t *testing.T) {
	t.Parallel()
	for name, early := range map[string]string{
		"a module's source":     `module "m" { source = "./${var.v}" }`,
		"a provider's for_each": "provider \"terraform\" {\n alias = \"a\"\n for_each = toset([var.v])\n}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.Default(t, "tofu").Runtime, harness.NewOpaque)
			f.Write(t, "main.tf", listsJSON+early)
			f.Write(t, "given/main.tf", "")
			asRoot := []string{"--root", f.Config, "--config", t.TempDir(), "--module", naming.ModulePath}
			withFlag := append([]string{"--var=v=given"}, asRoot...)
			harness.CheckText(t, f.Must(t, result.ExitUsage, "apply", withFlag...).LastLine(), []string{"TF_VAR_v"})
			f.Must(t, 0, "destroy", withFlag...)

			f.Env = append(f.Env, "TF_VAR_v=given")
			f.Must(t, 0, "apply", append(asRoot, "--pass-env=TF_VAR_v")...)
			harness.WantFile(t, f.Files+"/seen", "given terraform.tfvars.json")

			f.Write(t, "main.tf", strings.Replace(listsJSON, "*.json", "t/*.tpl", 1)+early)
			f.Must(t, 0, "apply", withFlag...)
		})
	}
}

func TestRootThatHashesItsFolderStaysAsItIs(t *testing.T) {
	t.Parallel()
	const hashesItself = `locals { here = path.module }
resource "terraform_data" "a" {
  triggers_replace = [for name in fileset(local.here, "**") : "${name} ${filesha1(name)}"]
  provisioner "local-exec" { command = "true" }
}`
	for name, module := range map[string]string{"alone": "", "with a downloaded module": keepsItsPath + needsARelativePath} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := harness.New(t, tools.AnyRuntime(t), harness.NewLocal)
			callDownloaded(t, f, module)
			f.Write(t, "hash.tf", hashesItself)
			f.Write(t, "token.tf", `variable "token" {}`)
			f.Must(t, 0, "apply", "--var=token=first")
			// Each Job downloads its modules anew.
			if err := os.RemoveAll(f.Dir + "/work/.terraform"); err != nil {
				t.Fatal(err)
			}
			harness.WantChanges(t, f.Must(t, 0, "apply", "--var=token=second"), result.Changes{})
		})
	}
}
