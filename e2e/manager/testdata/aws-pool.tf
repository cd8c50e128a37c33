provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
}

resource "aws_launch_template" "nodes" {
  count         = 1
  name_prefix   = "${var.machine_name}-"
  image_id      = local.cluster.image
  instance_type = "t3.large"
  user_data     = var.bootstrap_data
  tags          = var.captf_tags

  lifecycle {
    create_before_destroy = true
  }
}

resource "aws_autoscaling_group" "nodes" {
  count                     = 1
  name                      = var.machine_name
  min_size                  = 0
  max_size                  = 3
  vpc_zone_identifier       = [local.cluster.subnet]
  wait_for_capacity_timeout = "0"

  launch_template {
    id      = aws_launch_template.nodes[0].id
    version = aws_launch_template.nodes[0].latest_version
  }

  dynamic "tag" {
    for_each = var.captf_tags
    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = true
    }
  }
}

resource "aws_autoscaling_policy" "nodes" {
  count                  = 1
  name                   = "grow"
  autoscaling_group_name = aws_autoscaling_group.nodes[0].name
  adjustment_type        = "ChangeInCapacity"
  scaling_adjustment     = 1
}

output "provider_id" { value = try(aws_autoscaling_group.nodes[0].arn, null) }
output "address" { value = null }
