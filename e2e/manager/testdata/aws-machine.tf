provider "aws" {
  s3_use_path_style           = true
  skip_credentials_validation = true
  skip_metadata_api_check     = true
}

locals {
  key  = "machines/${var.machine_name}"
  tags = merge(var.captf_tags, { Name = var.machine_name })
}

resource "aws_s3_object" "payload" {
  count          = 1
  bucket         = local.cluster.bucket
  key            = local.key
  content_base64 = var.bootstrap_data
  tags           = var.captf_tags
}

resource "aws_instance" "node_instance" {
  count                  = 1
  ami                    = local.cluster.image
  instance_type          = "t3.large"
  availability_zone      = local.cluster.zone
  key_name               = var.unset
  iam_instance_profile   = var.unset
  subnet_id              = local.cluster.subnet
  vpc_security_group_ids = [local.cluster.group]
  user_data_base64       = base64encode("#include\ns3://${local.cluster.bucket}/${local.key}\n")
  tags                   = local.tags
  depends_on             = [aws_s3_object.payload]

  root_block_device {
    volume_size = 20
    kms_key_id  = var.unset
  }

  lifecycle {
    ignore_changes = [ami, user_data_base64]
  }
}

resource "aws_lb_target_group_attachment" "api" {
  for_each         = { kube_apiserver = 6443 }
  target_group_arn = local.cluster.targets
  target_id        = aws_instance.node_instance[0].id
  port             = each.value
}

output "provider_id" { value = try("aws:///${local.cluster.zone}/${aws_instance.node_instance[0].id}", null) }
output "address" { value = try(aws_instance.node_instance[0].private_ip, null) }
