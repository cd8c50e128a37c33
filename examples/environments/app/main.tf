# One root module for all environments. The folder above has a variable file for each. See docs/launch.md.

variable "cidr" {
  type = string
}

resource "terraform_data" "network" {
  input = var.cidr
}

output "network" {
  value = terraform_data.network.output
}
