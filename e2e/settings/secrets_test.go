//go:build matrix

package settings

import (
	"encoding/base64"
	"fmt"
	"testing"
)

// The provider's error quotes the paths that it cannot create.
func TestSecretsInProviderErrors(t *testing.T) {
	const files = `
-- main.tf --
variable "bootstrap_data" { sensitive = true }
variable "db" {}
variable "plain" {}
locals { login = trimspace(var.db.login) }
module "m" {
  source = "DIR/m"
  data   = var.bootstrap_data
  word   = local.login
  host   = "${var.db.host} ${var.plain}"
}
-- ../m/main.tf --
variable "data" {}
variable "host" {}
variable "word" { sensitive = true }
resource "local_file" "a" {
  filename = "/dev/null/${var.host} ${var.word} ${yamldecode(base64decode(var.data)).token} ${base64decode(var.data)}"
  content  = ""
}
`
	on(t, all, files, func(t *testing.T, p project) {
		data := base64.StdEncoding.EncodeToString([]byte("run: join hunter2-line\ntoken: hunter2-token\n"))
		p.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"bootstrap_data": %q, "plain": "hunter2-plain", "db": {"login": "hunter2-login", "host": "db.internal"}}`, data))
		o := p.Must(t, 1, "apply", "--hide-var", "plain")
		lacks(t, o.String(), "hunter2")
		has(t, o.Result.Error.Tail, "db.internal (sensitive) (sensitive) (sensitive) (sensitive)")
	})
}

func TestInvalidVariablesShowNoValue(t *testing.T) {
	const files = `
-- main.tf --
variable "size" { type = number }
variable "data" {}
`
	on(t, all, files, func(t *testing.T, p project) {
		for text, place := range map[string]string{
			`{"size": 1,, "data": "hunter2"}`:           "terraform.tfvars.json is not valid JSON at line 1, column 12",
			`{"size": 1, "data": hunter2}`:              "column 21",
			`{"size": 1, "size": 2, "data": "hunter2"}`: "terraform.tfvars.json",
			`{"size": [], "data": "hunter2"}`:           "size",
		} {
			p.Write(t, "terraform.tfvars.json", text)
			o := p.Must(t, 1, "apply")
			lacks(t, o.String(), "hunter2")
			has(t, o.Result.Error.Tail, place)
		}
	})
}

func TestAddressesStayWhole(t *testing.T) {
	const files = `
-- postgres.tf --
variable "key_name" { default = "worker" }
variable "password" { default = "postgres" }
resource "terraform_data" "worker" { for_each = toset([var.key_name]) }
resource "terraform_data" "postgres" {
  provisioner "local-exec" { command = "echo it is ${var.password}; false" }
}
`
	on(t, newest, files, func(t *testing.T, p project) {
		o := p.Must(t, 1, "apply", "--guard-deletes")
		for _, text := range []string{o.Stdout, fmt.Sprint(o.Result.Plan.Resources)} {
			has(t, text, `terraform_data.worker["worker"]`, "terraform_data.postgres")
		}
		has(t, o.Result.Error.Tail, "postgres.tf:5: ")
		lacks(t, o.String(), "terraform_data.(sensitive)", "it is postgres")
	})
}

func TestErrorHasItsPlace(t *testing.T) {
	const files = `
-- main.tf --
variable "k" { default = "b" }
locals { m = { a = 1 } }
output "o" { value = local.m[var.k] }
`
	on(t, all, files, func(t *testing.T, p project) {
		has(t, p.Must(t, 1, "apply").Result.Error.Tail, "main.tf:3: Invalid index")
	})
}

// The root has the shape of CAPTF's: it calls one module, and marks every output as sensitive.
func TestWhatCAPTFsUsersRead(t *testing.T) {
	const files = `
-- main.tf.json --
{"variable": {"bootstrap_data": {"sensitive": true}, "zones": {}},
 "module": {"role": {"source": "DIR/m", "bootstrap_data": "${var.bootstrap_data}", "zones": "${var.zones}"}},
 "output": {"zones": {"value": "${module.role.zones}", "sensitive": true}, "word": {"value": "${module.role.word}", "sensitive": true}}}
-- ../m/main.tf --
variable "bootstrap_data" { sensitive = true }
variable "zones" {}
resource "terraform_data" "subnet" { for_each = toset(var.zones) }
resource "terraform_data" "machine" {
  count            = 2
  triggers_replace = "${base64decode(var.bootstrap_data)}\ntication"
  lifecycle {
    postcondition {
      condition     = self.id == "" || length(var.zones) > 0
      error_message = "authentication with hunter2-word at https://ann:hunter2@host failed"
    }
  }
}
output "zones" { value = var.zones }
output "word" {
  value     = "hunter2-word"
  sensitive = true
}
`
	on(t, all, files, func(t *testing.T, p project) {
		give := func(zones, version string) {
			data := base64.StdEncoding.EncodeToString([]byte("if true\nthen\nkubeadm join hunter2-line " + version))
			p.Write(t, "terraform.tfvars.json", fmt.Sprintf(`{"bootstrap_data": %q, "zones": %s}`, data, zones))
		}
		p.Env = append(p.Env, "GOVC_URL=https://ann:hunter2@host")
		give(`["zone-a"]`, "old")
		p.Must(t, 0, "apply", "--dialect=captf")

		give(`["zone-b"]`, "old")
		blocked, _ := p.Command(t.Context(), "apply", "--dialect=captf", "--guard-deletes").CombinedOutput() // Must knows only our own exit codes
		has(t, string(blocked), `these need an approval: module.role.terraform_data.subnet["zone-a"] (delete)`)
		has(t, fmt.Sprint(p.Must(t, 4, "apply", "--guard-deletes").Result.Error.Resources), `subnet["(sensitive)"]`)

		give(`[]`, "new")
		o := p.Must(t, 1, "apply", "--dialect=captf", "--guard-deletes", "--inputs-hash=a", "--allow-deletes-hash=a")
		has(t, o.Result.Error.Tail, "terraform_data.machine: Resource postcondition failed: authentication with (sensitive) at (sensitive) failed")
		if got := fmt.Sprint(o.Result.Error.Resources); got != "[{module.role.terraform_data.machine Resource postcondition failed}]" {
			t.Errorf("the failed resources are %s", got)
		}
		lacks(t, o.String(), "hunter2")
	})
}
