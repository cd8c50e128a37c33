# On the second day the table and the secret's version are replaced, and most of the rest is updated.
variable "day" { type = number }

provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  s3_use_path_style           = true
}

resource "aws_s3_bucket" "shop" { bucket = "shop" } # the simulator drops a new bucket's tags
resource "aws_s3_bucket_versioning" "shop" {
  bucket = aws_s3_bucket.shop.id
  versioning_configuration { status = var.day == 1 ? "Enabled" : "Suspended" }
}
resource "aws_s3_bucket_public_access_block" "shop" {
  bucket            = aws_s3_bucket.shop.id
  block_public_acls = true
}
resource "aws_s3_bucket_ownership_controls" "shop" {
  bucket = aws_s3_bucket.shop.id
  rule { object_ownership = "BucketOwnerPreferred" }
}
resource "aws_dynamodb_table" "orders" {
  name         = "orders-${var.day}"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}
resource "aws_sqs_queue" "orders" {
  name = "orders"
  tags = { Day = var.day }
}
resource "aws_secretsmanager_secret" "shop" { name = "shop" }
resource "aws_secretsmanager_secret_version" "shop" {
  secret_id     = aws_secretsmanager_secret.shop.id
  secret_string = "day-${var.day}"
}
resource "aws_iam_role" "shop" {
  name = "shop"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }]
  })
}
data "aws_iam_policy_document" "shop" {
  statement {
    actions   = ["dynamodb:GetItem", "s3:GetObject"]
    resources = [aws_dynamodb_table.orders.arn, "${aws_s3_bucket.shop.arn}/*"]
  }
  statement {
    actions   = ["secretsmanager:GetSecretValue"]
    resources = [aws_secretsmanager_secret.shop.arn]
  }
}
resource "aws_iam_role_policy" "shop" {
  name   = "shop"
  role   = aws_iam_role.shop.id
  policy = data.aws_iam_policy_document.shop.json
}
resource "aws_lambda_function" "shop" {
  function_name = "shop"
  role          = aws_iam_role.shop.arn
  filename      = "f.zip"
  handler       = "f.h"
  runtime       = "python3.12"
  environment {
    variables = { TABLE = aws_dynamodb_table.orders.name }
  }
  depends_on = [aws_iam_role_policy.shop]
}
