# The root module of docs/tutorial.md. It needs no provider and no cloud account.

variable "servers" {
  type    = number
  default = 0
}

resource "terraform_data" "network" {
  input = "10.0.0.0/16"
}

# A server takes a while to create, as it does in a cloud.
resource "terraform_data" "server" {
  count = var.servers
  input = terraform_data.network.id

  provisioner "local-exec" {
    command = "sleep 15"
  }
}

output "network" {
  value = terraform_data.network.output
}
