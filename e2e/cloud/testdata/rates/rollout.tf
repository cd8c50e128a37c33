# On the second day the storefront gets a new image. Only then may the route follow.
variable "day" { type = number }
variable "namespace" { type = string }

resource "kubernetes_deployment_v1" "storefront" {
  metadata {
    namespace = var.namespace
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
        }
      }
    }
  }
}
resource "kubernetes_config_map_v1" "route" {
  metadata {
    namespace = var.namespace
    name      = "route"
  }
  data       = { day = var.day }
  depends_on = [kubernetes_deployment_v1.storefront]
}
