# On the second day both passwords are rotated, the database is resized, the cache is changed twice, and a table goes.
variable "day" { type = number }

provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
}

resource "random_password" "shop" {
  length  = 24
  special = false
  keepers = { day = var.day }
}
resource "aws_db_instance" "shop" {
  identifier          = "shop"
  engine              = "postgres"
  instance_class      = var.day == 1 ? "db.t3.small" : "db.t3.large"
  allocated_storage   = 20
  username            = "shop"
  password            = random_password.shop.result
  apply_immediately   = true
  skip_final_snapshot = true
}
# The provider sends the description, waits for the cache, and only then sends the token.
resource "aws_elasticache_replication_group" "shop" {
  replication_group_id       = "shop"
  description                = "day-${var.day}"
  node_type                  = "cache.t3.small"
  transit_encryption_enabled = true
  auth_token                 = random_password.shop.result
  auth_token_update_strategy = "ROTATE"
  apply_immediately          = true
}
resource "aws_dynamodb_table" "old" {
  count        = 2 - var.day
  name         = "old"
  billing_mode = "PAY_PER_REQUEST"
  hash_key     = "id"
  attribute {
    name = "id"
    type = "S"
  }
}
resource "aws_ssm_parameter" "password" {
  name       = "password"
  type       = "SecureString"
  value      = random_password.shop.result
  depends_on = [aws_db_instance.shop, aws_elasticache_replication_group.shop]
}
