//go:build privileged

package wrap

// s3Settings has the settings of the s3 backend, but for the key. The endpoint comes from the environment.
const s3Settings = `
    bucket                      = "states"
    region                      = "us-east-1"
    use_lockfile                = true
    use_path_style              = true
    skip_credentials_validation = true
    skip_requesting_account_id  = true
    skip_metadata_api_check     = true
    skip_s3_checksum            = true
`

// backends has a backend block for each kind of state, and the workspace that a script selects there.
var backends = map[string]struct{ block, workspace string }{
	"s3":         {"terraform {\n  backend \"s3\" {\n    key = \"app\"" + s3Settings + "  }\n}\n", "prod"},
	"kubernetes": {"terraform {\n  backend \"kubernetes\" {\n    secret_suffix = \"app\"\n    in_cluster_config = true\n  }\n}\n", "default"},
}

const probeProvider = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "world" {}
variable "gates" {}
`

// twoFiles creates two files, one after the other. It has a variable without a default.
const twoFiles = probeProvider + `
variable "content" {}
resource "probe_file" "first" {
  path    = "${var.world}/first"
  content = var.content
}
resource "probe_file" "second" {
  path    = "${var.world}/second"
  content = "${terraform.workspace} ${probe_file.first.content}"
}
output "content" { value = probe_file.second.content }
output "list" { value = tolist([var.content, "a$${b} é \"q\" <\t"]) }
output "nested" { value = { k = 1.5e30, "l m" = [true, -0.25], e = {}, f = [], m = tomap({ k = toset([10, 9]), l = toset([]) }) } }
output "text" { value = var.content == "three" ? "two\nlines" : "one line" }
output "hidden" {
  value     = "not shown"
  sensitive = true
}
`

// scriptRepo returns a repository with a root module in the folder app.
func scriptRepo(backend, root string) map[string]string {
	return map[string]string{"app/backend.tf": backends[backend].block, "app/main.tf": root, "app/prod.tfvars": `content = "one"`}
}

// opening is the start of a script for [scriptRepo].
func opening(backend string) string {
	return "cd app\n$TF init -input=false >/dev/null\n$TF workspace select -or-create " + backends[backend].workspace + " >/dev/null\n"
}

// planAndApply is the rest of a script that saves a plan, writes a file beside it, and applies it.
const planAndApply = `
$TF plan -no-color -input=false -var-file=prod.tfvars -out=plan
$TF show -json plan >plan.json
$TF apply -no-color plan
`

// terragruntRepo returns a repository of three units with this module. The unit app depends on network. The unit dns has
// a backend block of its own, and the others a generated one.
func terragruntRepo(module string) map[string]string {
	return map[string]string{
		"module/main.tf": module,
		"common.tfvars":  `content = "from a file"`,
		"root.hcl": `
remote_state {
  backend  = "s3"
  generate = { path = "backend.tf", if_exists = "overwrite_terragrunt" }
  config = {
    key = "${path_relative_to_include()}/state"` + s3Settings + `  }
}
terraform {
  extra_arguments "common" {
    commands           = get_terraform_commands_that_need_vars()
    arguments          = ["-var", "size=3", "-no-color"]
    required_var_files = ["${get_parent_terragrunt_dir()}/common.tfvars"]
  }
  before_hook "before" {
    commands = ["apply"]
    execute  = ["sh", "-c", "echo hooked >before-hook"]
  }
  after_hook "after" {
    commands = ["apply"]
    execute  = ["sh", "-c", "$TF output -json >outputs.json"]
  }
}
errors {
  retry "flaky" {
    retryable_errors   = [".*the cloud is flaky.*"]
    max_attempts       = 2
    sleep_interval_sec = 1
  }
}
`,
		"network/terragrunt.hcl": `
include "root" { path = find_in_parent_folders("root.hcl") }
terraform { source = "../module" }
inputs = { name = "network", upstream = "none" }
`,
		"app/terragrunt.hcl": `
include "root" { path = find_in_parent_folders("root.hcl") }
terraform { source = "../module" }
inputs = { name = "app", upstream = dependency.network.outputs.id }
dependency "network" {
  config_path  = "../network"
  mock_outputs = { id = "gone" }
  mock_outputs_allowed_terraform_commands = ["destroy", "init", "plan"]
}
`,
		"dns/main.tf":    module,
		"dns/backend.tf": "terraform {\n  backend \"s3\" {}\n}\n",
		"dns/terragrunt.hcl": `
remote_state {
  backend = "s3"
  config = {
    key = "dns/state"` + s3Settings + `  }
}
inputs = { name = "dns", upstream = "none", size = 1, content = "from inputs" }
`,
	}
}
