provider "azurerm" {
  features {}
  resource_provider_registrations = "none"
  use_cli                         = false
  use_msi                         = false
}

locals {
  tags = { for k, v in var.captf_tags : replace(k, "/", "_") => v }
}

data "azurerm_resources" "listed" {
  type = "Microsoft.Compute/virtualMachines"
  name = var.machine_name
}

data "azurerm_virtual_machine" "power" {
  count               = length(data.azurerm_resources.listed.resources)
  name                = var.machine_name
  resource_group_name = "nodes"
}

resource "azurerm_network_interface" "nic" {
  count                          = 1
  name                           = "${var.machine_name}-nic"
  location                       = "westeurope"
  resource_group_name            = "network"
  tags                           = local.tags
  accelerated_networking_enabled = true
  ip_forwarding_enabled          = false
  ip_configuration {
    name                          = "first"
    primary                       = true
    subnet_id                     = "${local.cluster.network}/virtualNetworks/net/subnets/nodes"
    private_ip_address_allocation = "Dynamic"
    private_ip_address_version    = "IPv4"
  }
}

resource "azurerm_network_interface_security_group_association" "a" {
  count                     = 1
  network_interface_id      = azurerm_network_interface.nic[0].id
  network_security_group_id = "${local.cluster.network}/networkSecurityGroups/nodes"
}

resource "azurerm_network_interface_application_security_group_association" "a" {
  count                         = 1
  network_interface_id          = azurerm_network_interface.nic[0].id
  application_security_group_id = "${local.cluster.network}/applicationSecurityGroups/nodes"
}

resource "azurerm_network_interface_backend_address_pool_association" "a" {
  count                   = 1
  network_interface_id    = azurerm_network_interface.nic[0].id
  ip_configuration_name   = "first"
  backend_address_pool_id = "${local.cluster.network}/loadBalancers/api/backendAddressPools/api"
}

resource "azurerm_linux_virtual_machine" "node_instance" {
  count                           = 1
  name                            = var.machine_name
  computer_name                   = var.machine_name
  location                        = "westeurope"
  zone                            = "1"
  resource_group_name             = "nodes"
  size                            = "Standard_D4s_v5"
  availability_set_id             = var.unset
  eviction_policy                 = var.unset
  max_bid_price                   = var.unset
  priority                        = "Regular"
  tags                            = local.tags
  network_interface_ids           = [azurerm_network_interface.nic[0].id]
  source_image_id                 = "${local.cluster.group}/providers/Microsoft.Compute/images/node"
  custom_data                     = base64encode(templatefile("${path.module}/custom-data.tftpl", { payload = var.bootstrap_data }))
  admin_username                  = "ops"
  disable_password_authentication = true
  admin_ssh_key {
    username   = "ops"
    public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
  }
  provision_vm_agent         = true
  allow_extension_operations = false
  secure_boot_enabled        = false
  vtpm_enabled               = false
  encryption_at_host_enabled = false
  dynamic "boot_diagnostics" {
    for_each = [1]
    content {}
  }
  identity {
    type         = "UserAssigned"
    identity_ids = ["${local.cluster.group}/providers/Microsoft.ManagedIdentity/userAssignedIdentities/leader"]
  }
  os_disk {
    name                 = "${var.machine_name}-os"
    disk_size_gb         = 128
    caching              = "ReadWrite"
    storage_account_type = "Premium_LRS"
  }
  depends_on = [
    azurerm_network_interface_security_group_association.a,
    azurerm_network_interface_application_security_group_association.a,
    azurerm_network_interface_backend_address_pool_association.a,
  ]
}

output "provider_id" { value = try("azure://${azurerm_linux_virtual_machine.node_instance[0].id}", null) }
output "address" { value = try(azurerm_network_interface.nic[0].private_ip_address, null) }
output "power" { value = try(data.azurerm_virtual_machine.power[0].power_state, null) }
