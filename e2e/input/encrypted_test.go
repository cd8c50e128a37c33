//go:build integration

package input

import (
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestValuesOfACalledModuleAreNotIgnoredUnderEncryption(t *testing.T) {
	t.Parallel()
	f, _ := harness.ClusterFixture(t, tools.Default(t, "tofu").Runtime)
	f.Env = append(f.Env, `TF_ENCRYPTION=key_provider "pbkdf2" "a" { passphrase = "correct-horse-battery-staple" }
method "aes_gcm" "a" { keys = key_provider.pbkdf2.a }
state { method = method.aes_gcm.a }`)
	module := filetest.Tree(t, map[string]string{"main.tf": `variable "size" { default = "small" }` + "\n" + `resource "terraform_data" "a" { input = var.size }`})
	f.Write(t, "main.tf", `variable "files" {}`+"\n"+`module "this" { source = "`+module+`" }`)
	filetest.Put(t, module+"/terraform.tfvars", `size = "large"`)
	for range 2 { // the first init writes an empty state, which only the runtime can read
		harness.CheckText(t, f.Must(t, result.ExitUsage, "apply", "--pass-env=TF_ENCRYPTION").Result.Error.Tail, []string{"terraform.tfvars", "--root"})
	}
}
