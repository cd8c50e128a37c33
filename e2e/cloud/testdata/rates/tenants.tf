# 303 objects in the Job's own namespace, in three layers. The server picks the names of the tokens.
variable "day" { type = number }
variable "prefix" { type = string }

locals { tenants = toset([for n in range(100) : "t${n}"]) }

resource "kubernetes_secret_v1" "login" {
  for_each = local.tenants
  metadata {
    namespace = var.prefix
    name      = "login-${each.key}"
    labels    = { day = var.day }
  }
  data = { user = each.key }
}
resource "kubernetes_config_map_v1" "settings" {
  for_each = local.tenants
  metadata {
    namespace = var.prefix
    name      = "settings-${each.key}"
    labels    = { day = var.day }
  }
  data = { login = kubernetes_secret_v1.login[each.key].metadata[0].name }
}
resource "kubernetes_secret_v1" "token" {
  for_each = toset(["a", "b", "c"])
  metadata {
    namespace     = var.prefix
    generate_name = "token-${each.key}-"
    labels        = { day = var.day }
  }
  data = { login = kubernetes_secret_v1.login["t0"].metadata[0].name }
}
resource "kubernetes_config_map_v1" "route" {
  for_each = local.tenants
  metadata {
    namespace = var.prefix
    name      = "route-${each.key}"
    labels    = { day = var.day }
  }
  data = { settings = kubernetes_config_map_v1.settings[each.key].metadata[0].name }
}
