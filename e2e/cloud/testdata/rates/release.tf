# On the second day the password is rotated and the release is upgraded. Only then may the storefront follow.
variable "day" { type = number }
variable "namespace" { type = string }

resource "kubernetes_secret_v1" "login" {
  metadata {
    namespace = var.namespace
    name      = "login"
  }
  data = { password = "day-${var.day}" }
}
resource "helm_release" "cache" {
  name       = "cache"
  namespace  = var.namespace
  chart      = "./chart"
  values     = [yamlencode({ day = var.day })]
  depends_on = [kubernetes_secret_v1.login]
}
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
  depends_on = [helm_release.cache]
}
