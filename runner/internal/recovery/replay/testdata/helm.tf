# The second day changes only the chart's version.
variable "day" { type = number }

resource "helm_release" "shop" {
  name    = "shop"
  chart   = "./shop"
  version = "${var.day}.0.0"
}

resource "terraform_data" "dependent" {
  input      = var.day
  depends_on = [helm_release.shop]
}
