# The root module whose apply docs/tutorial.md evicts. The provider uses the Job's ServiceAccount.

terraform {
  required_providers {
    kubernetes = { source = "hashicorp/kubernetes", version = "~> 3.1" }
    time       = { source = "hashicorp/time", version = "~> 0.14" }
  }
}

# The API server picks the names, as a cloud picks IDs, so a repeated create would leave a second Secret.
resource "kubernetes_secret_v1" "first" {
  metadata {
    namespace     = "captf"
    generate_name = "first-"
    labels        = { tutorial = "first" }
  }
}

resource "time_sleep" "halfway" {
  create_duration = "20s"
  depends_on      = [kubernetes_secret_v1.first]
}

resource "kubernetes_secret_v1" "second" {
  metadata {
    namespace     = "captf"
    generate_name = "second-"
    labels        = { tutorial = "second" }
  }
  depends_on = [time_sleep.halfway]
}
