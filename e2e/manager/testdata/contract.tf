# What CAPTF passes to the module of a machine or a pool.
variable "machine_name" { type = string }
variable "captf_tags" { type = map(string) }
variable "captf_cluster_outputs" { type = map(string) }
variable "bootstrap_data" {
  type      = string
  sensitive = true
}

# Modules pass null to the optional arguments that a user has not set.
variable "unset" { default = null }

locals {
  cluster = var.captf_cluster_outputs
}
