# An ordinary later apply. On day 2 it changes 33 objects with fixed names, in namespaces that exist since day 1: it
# creates 6, updates 9, renames 6, replaces 6 under the same name, and deletes 6.
variable "day" { type = number }
variable "prefix" { type = string }

resource "kubernetes_namespace_v1" "team" {
  for_each = toset(["a", "b", "c"])
  metadata { name = "${var.prefix}-${each.key}" }
}
locals {
  namespaces = { for team, namespace in kubernetes_namespace_v1.team : team => namespace.metadata[0].name }
  added      = { for team, namespace in local.namespaces : team => namespace if var.day > 1 }
  removed    = { for team, namespace in local.namespaces : team => namespace if var.day == 1 }
}

# Created.
resource "kubernetes_service_account_v1" "monitor" {
  for_each = local.added
  metadata {
    namespace = each.value
    name      = "monitor"
  }
}
resource "kubernetes_config_map_v1" "monitor" {
  for_each = local.added
  metadata {
    namespace = each.value
    name      = "monitor"
  }
  data = { account = kubernetes_service_account_v1.monitor[each.key].metadata[0].name }
}

# Updated.
resource "kubernetes_role_v1" "deployer" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "deployer"
  }
  rule {
    api_groups = ["apps"]
    resources  = var.day == 1 ? ["deployments"] : ["deployments", "statefulsets"]
    verbs      = ["get", "list", "update"]
  }
}
resource "kubernetes_role_binding_v1" "deployer" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "deployer"
  }
  role_ref {
    api_group = "rbac.authorization.k8s.io"
    kind      = "Role"
    name      = kubernetes_role_v1.deployer[each.key].metadata[0].name
  }
  subject {
    kind      = "ServiceAccount"
    namespace = each.value
    name      = kubernetes_service_account_v1.deployer[each.key].metadata[0].name
  }
}
resource "kubernetes_config_map_v1" "application" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "application"
  }
  data = { settings = kubernetes_config_map_v1.settings[each.key].metadata[0].name }
}

# Renamed. An old account is deleted first, and the old settings last.
resource "kubernetes_service_account_v1" "deployer" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "deployer-${var.day}"
  }
}
resource "kubernetes_config_map_v1" "settings" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "settings-${var.day}"
  }
  data = { day = var.day }
  lifecycle { create_before_destroy = true }
}

# Replaced under the same name, because a binding's role and a Secret's type are immutable.
resource "kubernetes_role_binding_v1" "team" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "team"
  }
  role_ref {
    api_group = "rbac.authorization.k8s.io"
    kind      = "ClusterRole"
    name      = var.day == 1 ? "view" : "edit"
  }
  subject {
    api_group = "rbac.authorization.k8s.io"
    kind      = "Group"
    name      = "team-${each.key}"
  }
}
resource "random_password" "login" {
  for_each = toset(["a", "b", "c"])
  length   = 20
}
resource "kubernetes_secret_v1" "login" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "login"
  }
  type = var.day == 1 ? "Opaque" : "kubernetes.io/basic-auth"
  data = { username = each.key, password = random_password.login[each.key].result }
}

# Deleted.
resource "kubernetes_secret_v1" "legacy" {
  for_each = local.removed
  metadata {
    namespace = each.value
    name      = "legacy"
  }
  data = { password = random_password.login[each.key].result }
}
resource "kubernetes_config_map_v1" "legacy" {
  for_each = local.removed
  metadata {
    namespace = each.value
    name      = "legacy"
  }
  data = { login = kubernetes_secret_v1.legacy[each.key].metadata[0].name }
}
