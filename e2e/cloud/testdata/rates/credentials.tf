# On the second day a password and a token are rotated, a database is changed, and a role is added.
variable "day" { type = number }

resource "random_password" "app" {
  length  = 24
  keepers = { day = var.day }
}
resource "postgresql_role" "app" {
  name     = "${var.name}_app"
  login    = true
  password = random_password.app.result
}
resource "postgresql_database" "shop" {
  name             = "${var.name}_shop"
  connection_limit = 10 * var.day
  depends_on       = [postgresql_role.app]
}

resource "random_password" "reports" {
  count  = var.day - 1
  length = 24
}
resource "postgresql_role" "reports" {
  count    = var.day - 1
  name     = "${var.name}_reports"
  login    = true
  password = random_password.reports[0].result
  lifecycle { ignore_changes = [password] }
}

resource "vault_policy" "ci" {
  name   = var.name
  policy = "path \"secret/data/${var.name}/day-${var.day}\" { capabilities = [\"read\"] }"
}
resource "vault_token" "ci" {
  display_name = "${var.name}-${var.day}"
  policies     = [vault_policy.ci.name]
  lifecycle { create_before_destroy = true }
}
resource "vault_kv_secret_v2" "ci" {
  mount     = "secret"
  name      = "${var.name}/ci"
  data_json = jsonencode({ token = vault_token.ci.client_token })
}

output "passwords" {
  value     = merge({ app = random_password.app.result }, [for password in random_password.reports : { reports = password.result }]...)
  sensitive = true
}
output "tokens" {
  value     = { ci = vault_token.ci.client_token }
  sensitive = true
}
