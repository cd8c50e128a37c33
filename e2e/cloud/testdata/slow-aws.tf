resource "aws_vpc" "shop" { cidr_block = "10.1.0.0/16" }

resource "aws_subnet" "shop" {
  vpc_id     = aws_vpc.shop.id
  cidr_block = "10.1.1.0/24"
}

resource "aws_iam_role" "shop" {
  name               = "shop"
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }] })
}

resource "aws_db_instance" "shop" {
  identifier          = "shop"
  engine              = "postgres"
  instance_class      = "db.t3.micro"
  allocated_storage   = 20
  username            = "app"
  password            = "hunter2hunter2-database"
  deletion_protection = true
  lifecycle { ignore_changes = [password] } # after an update the provider waits for a minute
}

resource "terraform_data" "address" { input = aws_db_instance.shop.address }

resource "aws_eks_cluster" "shop" {
  name     = "shop"
  role_arn = aws_iam_role.shop.arn
  vpc_config { subnet_ids = [aws_subnet.shop.id] }
  access_config {
    authentication_mode                         = "API"
    bootstrap_cluster_creator_admin_permissions = false
  }
}

resource "terraform_data" "certificate" { input = aws_eks_cluster.shop.certificate_authority[0].data }

resource "aws_nat_gateway" "failing" {
  connectivity_type = "private"
  subnet_id         = aws_subnet.shop.id
}

resource "terraform_data" "gateway" { input = aws_nat_gateway.failing.id }

resource "aws_lambda_function" "large" {
  function_name = "large"
  role          = aws_iam_role.shop.arn
  filename      = "large.zip"
  handler       = "f.h"
  runtime       = "python3.12"
}

resource "aws_cloudfront_distribution" "shop" {
  enabled = true
  origin {
    origin_id   = "shop"
    domain_name = "shop.test"
    custom_origin_config {
      http_port              = 80
      https_port             = 443
      origin_protocol_policy = "https-only"
      origin_ssl_protocols   = ["TLSv1.2"]
    }
  }
  custom_error_response {
    error_code         = 404
    response_code      = 200
    response_page_path = "/index.html"
  }
  default_cache_behavior {
    target_origin_id       = "shop"
    allowed_methods        = ["GET", "HEAD"]
    cached_methods         = ["GET", "HEAD"]
    viewer_protocol_policy = "allow-all"
    forwarded_values {
      query_string = false
      cookies { forward = "none" }
    }
  }
  restrictions {
    geo_restriction { restriction_type = "none" }
  }
  viewer_certificate { cloudfront_default_certificate = true }
}
