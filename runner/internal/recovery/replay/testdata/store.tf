# The second day sends one generated password to the first two resources. The others keep what they have.
variable "day" { type = number }

ephemeral "random_password" "shared" { length = 8 }

resource "terraform_data" "versioned" {
  store {
    input     = ephemeral.random_password.shared.result
    version   = var.day
    sensitive = true
  }
}

resource "terraform_data" "unversioned" {
  store { input = ephemeral.random_password.shared.result }
}

resource "terraform_data" "unchanged" {
  input = var.day
  store {
    input   = ephemeral.random_password.shared.result
    version = 1
  }
}

resource "terraform_data" "plain" { input = { store = { version = var.day } } }
