# The second day replaces two objects without deleting the old ones, and moves one of them too.
variable "day" { type = number }

resource "terraform_data" "kept" {
  triggers_replace = var.day
  lifecycle { destroy = false }
  provisioner "local-exec" { command = "true" }
}

resource "terraform_data" "moved" {
  triggers_replace = var.day
  lifecycle { destroy = false }
}
