# On the second day the settings get a successor, the migration runs again, and the rest is updated.
variable "day" { type = number }
variable "namespace" { type = string }

resource "kubernetes_namespace_v1" "shop" {
  metadata { name = var.namespace }
}
locals { namespace = kubernetes_namespace_v1.shop.metadata[0].name }

resource "kubernetes_config_map_v1" "settings" {
  metadata {
    namespace = local.namespace
    name      = "settings-${var.day}"
  }
  data = { day = var.day }
  lifecycle { create_before_destroy = true }
}
resource "kubernetes_secret_v1" "login" {
  metadata {
    namespace = local.namespace
    name      = "login"
  }
  data = { password = "day-${var.day}" }
}
resource "kubernetes_job_v1" "migration" {
  metadata {
    namespace = local.namespace
    name      = "migration-${var.day}"
  }
  spec {
    template {
      metadata {}
      spec {
        container {
          name  = "migration"
          image = "shop:${var.day}"
        }
      }
    }
  }
  timeouts { create = "10m" }
  depends_on = [kubernetes_secret_v1.login]
}
resource "kubernetes_deployment_v1" "shop" {
  metadata {
    namespace = local.namespace
    name      = "storefront"
  }
  spec {
    selector { match_labels = { app = "shop" } }
    template {
      metadata { labels = { app = "shop" } }
      spec {
        container {
          name  = "shop"
          image = "shop:${var.day}"
          env_from {
            config_map_ref { name = kubernetes_config_map_v1.settings.metadata[0].name }
          }
        }
      }
    }
  }
  depends_on = [kubernetes_job_v1.migration]
}
resource "kubernetes_service_v1" "shop" {
  metadata {
    namespace = local.namespace
    name      = "shop"
  }
  spec {
    selector = { app = "shop" }
    port { port = 80 }
  }
}
resource "kubernetes_manifest" "dashboard" {
  manifest = {
    apiVersion = "v1"
    kind       = "ConfigMap"
    metadata   = { name = "dashboard", namespace = local.namespace }
    data       = { day = tostring(var.day) }
  }
}
resource "helm_release" "cache" {
  name      = "cache"
  namespace = local.namespace
  chart     = "./chart"
  values    = [yamlencode({ day = var.day })]
}
