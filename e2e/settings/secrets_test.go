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
