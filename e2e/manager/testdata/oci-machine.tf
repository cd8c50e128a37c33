provider "oci" {
  region = "us-ashburn-1"
}

locals {
  tags = { for key, value in var.captf_tags : replace(key, ".", "_") => value }
}

resource "oci_core_instance" "node_instance" {
  count                               = 1
  display_name                        = var.machine_name
  compartment_id                      = local.cluster.compartment
  availability_domain                 = local.cluster.zone
  fault_domain                        = var.unset
  defined_tags                        = var.unset
  shape                               = "VM.Standard2.2"
  freeform_tags                       = local.tags
  metadata                            = { user_data = var.bootstrap_data }
  is_pv_encryption_in_transit_enabled = true
  preserve_boot_volume                = false

  create_vnic_details {
    subnet_id        = local.cluster.subnet
    assign_public_ip = "false"
  }

  source_details {
    kms_key_id  = var.unset
    source_type = "image"
    source_id   = local.cluster.image
  }
}

resource "oci_network_load_balancer_backend" "api" {
  for_each                 = { kube-apiserver = 6443 }
  network_load_balancer_id = local.cluster.balancer
  backend_set_name         = each.key
  target_id                = oci_core_instance.node_instance[0].id
  port                     = each.value
}

output "provider_id" { value = try("oci://${oci_core_instance.node_instance[0].id}", null) }
output "address" { value = try(oci_core_instance.node_instance[0].private_ip, null) }
