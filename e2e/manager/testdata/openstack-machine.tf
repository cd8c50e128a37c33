provider "openstack" {
  use_octavia = true
}

locals {
  tags = { for key, value in var.captf_tags : replace(key, "/", ":") => value }
}

resource "openstack_networking_port_v2" "node_port" {
  count              = 1
  name               = var.machine_name
  network_id         = local.cluster.network
  security_group_ids = [local.cluster.group]
  tags               = [for key, value in local.tags : "${key}=${value}"]

  fixed_ip {
    subnet_id = local.cluster.subnet
  }
}

resource "openstack_lb_member_v2" "api" {
  for_each      = { kube_apiserver = 6443 }
  name          = var.machine_name
  pool_id       = local.cluster.pool
  subnet_id     = local.cluster.subnet
  address       = openstack_networking_port_v2.node_port[0].all_fixed_ips[0]
  protocol_port = each.value
}

resource "openstack_compute_instance_v2" "node_instance" {
  count             = 1
  name              = var.machine_name
  availability_zone = "nova"
  flavor_name       = "large"
  image_id          = local.cluster.image
  image_name        = var.unset
  key_pair          = var.unset
  config_drive      = false
  metadata          = local.tags
  user_data         = var.bootstrap_data
  depends_on        = [openstack_lb_member_v2.api]

  network {
    port = openstack_networking_port_v2.node_port[0].id
  }

  scheduler_hints {
    group = local.cluster.server_group
  }

  lifecycle {
    ignore_changes = [image_id, image_name]
  }
}

output "provider_id" { value = try("openstack:///${openstack_compute_instance_v2.node_instance[0].id}", null) }
output "address" { value = try(openstack_networking_port_v2.node_port[0].all_fixed_ips[0], null) }
