# The second day updates every resource.
variable "day" { type = number }

provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
}

resource "aws_iam_role" "dependency" {
  name               = "shop"
  description        = "day ${var.day}"
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }] })
}

resource "aws_db_instance" "shop" {
  identifier        = "shop"
  engine            = "postgres"
  instance_class    = var.day == 1 ? "db.t3.micro" : "db.t3.small"
  allocated_storage = 20
  username          = "app"
  password          = "made-up-password"
  depends_on        = [aws_iam_role.dependency]
}

resource "aws_instance" "shop" {
  ami           = "ami-12c6146b"
  instance_type = var.day == 1 ? "t3.micro" : "t3.small"
}

resource "aws_lambda_function" "shop" {
  function_name = "shop"
  role          = aws_iam_role.dependency.arn
  filename      = "code.zip"
  handler       = "f.h"
  runtime       = "python3.12"
  timeout       = var.day
  publish       = true
}

resource "aws_ssm_parameter" "secret" {
  name  = "secret"
  type  = "String"
  value = "made-up-secret-${var.day}"
}

resource "terraform_data" "dependent" {
  input      = var.day
  depends_on = [aws_db_instance.shop, aws_instance.shop, aws_lambda_function.shop]
}

resource "terraform_data" "unrelated" { input = var.day }
