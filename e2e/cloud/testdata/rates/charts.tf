# Two releases that wait for their workloads. The second day upgrades them.
variable "day" { type = number }
variable "prefix" { type = string }

resource "kubernetes_namespace_v1" "a" {
  metadata { name = "${var.prefix}-a" }
}
resource "helm_release" "a" {
  name      = "sessions"
  namespace = kubernetes_namespace_v1.a.metadata[0].name
  chart     = "./chart"
  values    = [yamlencode({ day = var.day })]
}
resource "helm_release" "b" {
  name             = "pages"
  namespace        = "${var.prefix}-b"
  create_namespace = true
  chart            = "./chart"
  set              = [{ name = "day", value = var.day }]
}
