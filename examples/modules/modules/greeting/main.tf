variable "name" {
  type = string
}

resource "terraform_data" "text" {
  input = "hello, ${var.name}"
}

output "text" {
  value = terraform_data.text.output
}
