# The second day updates every resource.
variable "day" { type = number }

resource "kubernetes_deployment_v1" "shop" {
  metadata { name = "shop" }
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
  wait_for_rollout = false # the API server has no controllers
}

resource "kubernetes_manifest" "shop" {
  manifest = { apiVersion = "v1", kind = "Namespace", metadata = { name = "shop", labels = { day = "day-${var.day}" } } }
  wait { fields = { "status.phase" = "Active" } }
}

resource "terraform_data" "dependent" {
  input      = var.day
  depends_on = [kubernetes_deployment_v1.shop, kubernetes_manifest.shop]
}
