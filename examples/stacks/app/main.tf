variable "cidr" {
  description = "The addresses of the network. captf.yaml takes them from the stack network."
  type        = string
}

resource "terraform_data" "server" {
  input = cidrhost(var.cidr, 10)
}

output "address" {
  value = terraform_data.server.output
}
