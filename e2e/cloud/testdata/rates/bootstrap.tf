# What a cluster gets first: 31 resources, which take about a second. Five of them lie outside its new namespaces.
variable "day" { type = number }
variable "prefix" { type = string }

resource "kubernetes_namespace_v1" "team" {
  for_each = toset(["a", "b", "c"])
  metadata { name = "${var.prefix}-${each.key}" }
}
locals { namespaces = { for team, namespace in kubernetes_namespace_v1.team : team => namespace.metadata[0].name } }

resource "kubernetes_service_account_v1" "deployer" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "deployer"
  }
}
resource "kubernetes_role_v1" "deployer" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "deployer"
  }
  rule {
    api_groups = ["apps"]
    resources  = ["deployments"]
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
  data = { password = random_password.login[each.key].result }
}
resource "kubernetes_config_map_v1" "team" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "team"
  }
  data = { team = each.key }
}
resource "kubernetes_config_map_v1" "settings" {
  for_each = local.namespaces
  metadata {
    namespace = each.value
    name      = "settings"
  }
  data = { login = kubernetes_secret_v1.login[each.key].metadata[0].name }
}
resource "kubernetes_config_map_v1" "revision" {
  for_each = toset(["a", "b"])
  metadata {
    namespace     = local.namespaces[each.key]
    generate_name = "revision-${each.key}-"
  }
  data = { day = var.day }
}

# The namespace var.prefix is older than the apply.
resource "kubernetes_service_account_v1" "monitor" {
  metadata {
    namespace = var.prefix
    name      = "monitor"
  }
}
resource "kubernetes_config_map_v1" "monitor" {
  metadata {
    namespace = var.prefix
    name      = "monitor"
  }
  data = { namespaces = join(",", values(local.namespaces)) }
}
resource "kubernetes_secret_v1" "monitor" {
  metadata {
    namespace = var.prefix
    name      = "monitor"
  }
  data = { password = random_password.login["a"].result }
}
resource "kubernetes_cluster_role_v1" "monitor" {
  metadata { name = "${var.prefix}-monitor" }
  rule {
    api_groups = [""]
    resources  = ["pods"]
    verbs      = ["get", "list"]
  }
}
resource "kubernetes_cluster_role_binding_v1" "monitor" {
  metadata { name = "${var.prefix}-monitor" }
  role_ref {
    api_group = "rbac.authorization.k8s.io"
    kind      = "ClusterRole"
    name      = kubernetes_cluster_role_v1.monitor.metadata[0].name
  }
  subject {
    kind      = "ServiceAccount"
    namespace = var.prefix
    name      = kubernetes_service_account_v1.monitor.metadata[0].name
  }
}
