# A database for each of four applications: 17 resources.
locals { apps = toset(["shop", "blog", "wiki", "mail"]) }

resource "postgresql_role" "readers" { name = "${var.name}_readers" }

resource "random_password" "app" {
  for_each = local.apps
  length   = 24
}
resource "postgresql_role" "app" {
  for_each = local.apps
  name     = "${var.name}_${each.key}"
  login    = true
  password = random_password.app[each.key].result
}
resource "postgresql_database" "app" {
  for_each = local.apps
  name     = "${var.name}_${each.key}"
  owner    = postgresql_role.app[each.key].name
}
resource "postgresql_grant" "readers" {
  for_each    = local.apps
  database    = postgresql_database.app[each.key].name
  role        = postgresql_role.readers.name
  object_type = "database"
  privileges  = ["CONNECT"]
}

output "passwords" {
  value     = { for app, password in random_password.app : app => password.result }
  sensitive = true
}
