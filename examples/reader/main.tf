# A root module that reads the outputs of another stack in the same namespace. See docs/reference/stacks.md.

variable "suffix" {
  description = "The end of the name of the other stack's Secret, after tfstate-default-."
  type        = string
}

data "terraform_remote_state" "network" {
  backend = "kubernetes"
  config = {
    secret_suffix     = var.suffix
    in_cluster_config = true
  }
}

output "subnet" {
  value = cidrsubnet(data.terraform_remote_state.network.outputs.network, 8, 1)
}
