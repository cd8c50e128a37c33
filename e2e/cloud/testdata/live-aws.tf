# A live stack. Its second release changes, creates and deletes one object each in the ways that take long.
variable "release" { default = 1 }

resource "aws_s3_bucket" "site" { bucket = "shop" }

# The cloud never returns the content.
resource "aws_s3_object" "page" {
  bucket  = aws_s3_bucket.site.id
  key     = "page"
  content = sensitive("hunter2hunter2-${var.release}")
}

resource "aws_dynamodb_table" "resized" {
  name           = "resized"
  hash_key       = "id"
  read_capacity  = var.release
  write_capacity = 1
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_dynamodb_table" "dropped" {
  count        = var.release == 1 ? 1 : 0
  name         = "dropped"
  hash_key     = "id"
  billing_mode = "PAY_PER_REQUEST"
  attribute {
    name = "id"
    type = "S"
  }
}

resource "aws_iam_instance_profile" "new" {
  count = var.release == 1 ? 0 : 1
  name  = "new"
}

resource "aws_ecs_cluster" "shop" { name = "shop" }

resource "aws_ecs_task_definition" "shop" {
  count                 = 2
  family                = "shop-${count.index + 1}"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128, essential = true }])
}

resource "aws_ecs_service" "shop" {
  name                  = "shop"
  cluster               = aws_ecs_cluster.shop.arn
  task_definition       = aws_ecs_task_definition.shop[var.release - 1].arn
  desired_count         = 2
  wait_for_steady_state = true
}

resource "aws_launch_template" "nodes" {
  name          = "nodes"
  image_id      = "ami-12c6146b"
  instance_type = "t3.micro"
}

resource "aws_autoscaling_group" "nodes" {
  name               = "nodes"
  availability_zones = ["us-east-1a"]
  min_size           = var.release - 1
  max_size           = 1
  launch_template { id = aws_launch_template.nodes.id }
}

resource "aws_ssm_parameter" "dependent" {
  name       = "release"
  type       = "String"
  value      = "release-${var.release}"
  depends_on = [aws_dynamodb_table.resized, aws_ecs_service.shop, aws_autoscaling_group.nodes]
}
