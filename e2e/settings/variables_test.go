//go:build matrix

package settings

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// Each source sets the variable of its own name, and those of the sources that override it.
const layered = `
-- main.tf --
variable "env" {}
variable "hcl" {}
variable "json" {}
variable "dot" {}
variable "auto" {}
variable "file" {}
variable "flag" {}
variable "last" {}
variable "text" { type = string }
variable "number" { type = number }
variable "list" { type = list(string) }
variable "object" { type = object({ a = number, b = optional(string, "b") }) }
variable "whatever" { type = any }
resource "terraform_data" "a" {
  input = [var.env, var.hcl, var.json, var.dot, var.auto, var.file, var.flag, var.last,
    var.text, var.number, var.list, var.object, var.whatever]
}
output "all" { value = terraform_data.a.output }
-- terraform.tfvars --
hcl  = "hcl"
json = "hcl"
-- terraform.tfvars.json --
{"json": "json", "dot": "json", "auto": "json", "file": "json", "list": []}
-- .auto.tfvars --
dot  = "dot"
auto = "dot"
-- überall.auto.tfvars --
auto = "auto"
file = "auto"
-- ../z.tfvars --
file = "file"
flag = "file"
-- ../a.json --
{"last": "last"}
`

func TestVariablesAsBare(t *testing.T) {
	on(t, all, layered, func(t *testing.T, p project) {
		p.Env = append(p.Env, "TF_VAR_env=env", "TF_VAR_hcl=env")
		flags := []string{
			"--var-file", p.Dir + "/z.tfvars", "--var", "flag=flag", "--var", "last=flag", "--var-file", p.Dir + "/a.json",
			"--var", "text=[\"${a}\" = \\n\n", "--var", "number=007", "--var", `list=["a", 1] # two`, "--var", "object={\na = \"1\"\n}", "--var", "whatever=1",
		}
		want := p.bare(t, flags...).output("all")
		has(t, want, `["env","hcl","json","dot","auto","file","flag","last",`)
		flags = append(flags, "--pass-env", "TF_VAR_*")
		for _, guard := range []string{"--guard-deletes", "--guard-deletes=false"} {
			p.Must(t, 0, "apply", append(flags, guard)...)
			if got := p.state(t).output("all"); got != want {
				t.Errorf("%s applied %s, the bare runtime %s", guard, got, want)
			}
		}
		if left, _ := filepath.Glob(p.Dir + "/work/root/*000*"); len(left) > 0 {
			t.Errorf("copies of the values are left: %v", left)
		}
	})
}

// A saved plan does not contain the value, so the apply has to get it again.
func TestEphemeralVariableInSavedPlan(t *testing.T) {
	const files = `
-- main.tf --
variable "v" { ephemeral = true }
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo ${var.v} > DIR/seen" }
}
-- terraform.tfvars.json --
{"v": "of-the-root"}
`
	ephemeral := func(r tools.Release) bool { return r.Since("terraform", "1.10") || r.Since("tofu", "1.11") }
	on(t, ephemeral, files, func(t *testing.T, p project) {
		cmd := p.Command(t.Context(), "apply", "--guard-deletes", "--var-file", "/dev/stdin")
		cmd.Stdin = strings.NewReader(`v = "of-the-pipe"`)
		o := p.Finish(t, t.Context(), cmd)
		if seen, _ := os.ReadFile(p.Dir + "/seen"); string(seen) != "of-the-pipe\n" {
			t.Errorf("the provisioner saw %q\n%s", seen, o)
		}
	})
}

func TestVariableInModuleSource(t *testing.T) {
	const files = `
-- main.tf --
module "m" { source = "DIR/${var.flavour}" }
output "name" { value = module.m.name }
-- variables.tf --
variable "flavour" { const = true }
-- variables.tofu --
variable "flavour" {}
-- ../blue/main.tf --
output "name" { value = "blue" }
-- ../my.tfvars --
flavour = "blue"
`
	on(t, func(r tools.Release) bool { return tofu(r) || newest(r) }, files, func(t *testing.T, p project) {
		p.Must(t, 0, "apply", "--var-file", "my.tfvars", "--guard-deletes")
		has(t, p.state(t).output("name"), "blue")
	})
}

const encryption = `
key_provider "pbkdf2" "k" {
  passphrase = PASSPHRASE
  iterations = 200000
}
method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
method "unencrypted" "old" {}
state {
  method = method.aes_gcm.m
  fallback { method = method.unencrypted.old }
}
`

const oneResource = `
-- main.tf --
resource "terraform_data" "a" { input = "in-clear" }
`

// encryptedRoot takes its passphrase from a variable.
var encryptedRoot = oneResource + "variable \"phrase\" {}\nterraform {\nencryption {" + strings.Replace(encryption, "PASSPHRASE", "var.phrase", 1) + "}\n}\n"

func TestEncryptionIsAdded(t *testing.T) {
	on(t, tofu, oneResource, func(t *testing.T, p project) {
		p.Must(t, 0, "apply")
		p.write(t, encryptedRoot)
		p.Write(t, "../my.tfvars", `phrase = "correct-horse-battery-staple"`)
		p.Must(t, 0, "apply", "--guard-deletes", "--var-file", "my.tfvars")
		lacks(t, string(p.Backend.State(t)), "in-clear")
	})
}

// force-unlock needs the passphrase too, and terraform-exec takes no TF_VAR_*.
func TestForceUnlockSeesVariables(t *testing.T) {
	on(t, newestTofu, encryptedRoot, func(t *testing.T, p project) {
		p.Env = append(p.Env, "TF_VAR_phrase=correct-horse-battery-staple")
		for _, flag := range []string{"--pass-env=TF_VAR_phrase", "--var=phrase=correct-horse-battery-staple"} {
			p.Backend.Hold(t, harness.StaleID, harness.Other)
			p.Must(t, 0, "apply", "--force-unlock", harness.StaleID, "--lock-timeout", "0", flag)
		}
	})
}

func TestEncryptionFromEnvironment(t *testing.T) {
	on(t, tofu, oneResource, func(t *testing.T, p project) {
		p.Env = append(p.Env, "TF_ENCRYPTION="+strings.Replace(encryption, "PASSPHRASE", `"correct-horse-battery-staple"`, 1))
		has(t, p.Must(t, result.ExitUsage, "apply").LastLine(), "--pass-env TF_ENCRYPTION")
		lacks(t, p.Must(t, 0, "apply", "--pass-env", "TF_ENCRYPTION").Stderr, "TF_ENCRYPTION")
		lacks(t, string(p.Backend.State(t)), "in-clear")
	})
}

func TestPassEnv(t *testing.T) {
	const files = `
-- main.tf --
resource "random_id" "a" {
  byte_length = 4
  provisioner "local-exec" { command = "env > DIR/seen" }
}
`
	on(t, newest, files, func(t *testing.T, p project) {
		p.Env = append(p.Env, "HOME="+p.Dir, "TF_PLUGIN_CACHE_DIR="+p.Files,
			"TF_WORKSPACE=barred", "TF_CLI_ARGS_apply=-out=barred", "TF_HTTP_UPDATE_METHOD=barred", "TF_DATA_DIR=barred", "KUBE_CTX=passed")
		p.Must(t, 0, "apply", "--pass-env", "*")
		seen, err := os.ReadFile(p.Dir + "/seen")
		must(t, err)
		has(t, string(seen), "HOME="+p.Dir+"\n")
		has(t, string(seen), "KUBE_CTX=passed\n")
		lacks(t, string(seen), "barred", "CAPTF_")
		if cached, _ := filepath.Glob(p.Files + "/*/hashicorp/random"); len(cached) != 1 {
			t.Errorf("the plugin cache has %v", cached)
		}
	})
}
