variable "range" {
  type    = string
  default = "10.0.0.0/16"
}

resource "terraform_data" "network" {
  input = var.range
}

output "cidr" {
  value = terraform_data.network.output
}
