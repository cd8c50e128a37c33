# On the second day a subnet goes, one is replaced, a group gets a successor, and the tags change.
variable "day" { type = number }

provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
}

locals {
  tags    = { Project = "shop", Day = var.day }
  subnets = var.day == 1 ? { a = 1, b = 2, c = 3 } : { a = 1, b = 4, d = 5 }
}

resource "aws_vpc" "shop" {
  cidr_block           = "10.1.0.0/16"
  enable_dns_hostnames = true
  tags                 = merge(local.tags, { Name = "shop" })
}
resource "aws_default_security_group" "shop" {
  vpc_id = aws_vpc.shop.id
  tags   = local.tags
}
resource "aws_default_route_table" "shop" {
  default_route_table_id = aws_vpc.shop.default_route_table_id
  tags                   = local.tags
}
resource "aws_default_network_acl" "shop" {
  default_network_acl_id = aws_vpc.shop.default_network_acl_id
  tags                   = local.tags
  lifecycle { ignore_changes = [subnet_ids] }
}
resource "aws_subnet" "shop" {
  for_each                = local.subnets
  vpc_id                  = aws_vpc.shop.id
  cidr_block              = "10.1.${each.value}.0/24"
  map_public_ip_on_launch = true
  tags                    = { Name = each.key }
}
resource "aws_internet_gateway" "shop" {
  vpc_id = aws_vpc.shop.id
  tags   = merge(local.tags, { Name = "shop" })
}
resource "aws_route_table" "public" {
  vpc_id = aws_vpc.shop.id
  tags   = merge(local.tags, { Name = "public" })
}
resource "aws_route" "out" {
  route_table_id         = aws_route_table.public.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.shop.id
}
resource "aws_route_table_association" "public" {
  for_each       = local.subnets
  subnet_id      = aws_subnet.shop[each.key].id
  route_table_id = aws_route_table.public.id
}
resource "aws_security_group" "web" {
  name_prefix = "web-"
  description = "day ${var.day}"
  vpc_id      = aws_vpc.shop.id
  tags        = { Name = "web" }
  lifecycle { create_before_destroy = true }
}
