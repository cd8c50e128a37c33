# Resources as real modules write them: with ignored, write-only and encoded arguments. The gate is as in every-type.tf.
provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  s3_use_path_style           = true
}

locals {
  ami  = "ami-12c6146b"
  boot = "#!/bin/sh\necho boot\n"
  word = "made-up-write-only-word"
}

resource "aws_vpc" "p" {
  cidr_block = "10.0.0.0/16"
}

resource "aws_subnet" "p" {
  vpc_id     = aws_vpc.p.id
  cidr_block = "10.0.1.0/24"
}

resource "aws_s3_bucket" "p" {
  bucket = "as-modules"
}

resource "aws_iam_user" "p" {
  name = "as-modules"
}

resource "terraform_data" "gate" {
  depends_on = [aws_subnet.p, aws_s3_bucket.p, aws_iam_user.p]
}

resource "aws_instance" "encoded" {
  depends_on = [terraform_data.gate]

  ami              = local.ami
  instance_type    = "t3.micro"
  subnet_id        = aws_subnet.p.id
  user_data_base64 = base64encode(local.boot)
  tags             = { Name = "encoded" }
}

resource "aws_instance" "encoded_and_ignored" {
  depends_on = [terraform_data.gate]

  ami              = local.ami
  instance_type    = "t3.micro"
  subnet_id        = aws_subnet.p.id
  user_data_base64 = base64encode(local.boot)
  tags             = { Name = "encoded-and-ignored" }

  lifecycle {
    ignore_changes = [ami, user_data_base64]
  }
}

resource "aws_instance" "replaced_on_change" {
  depends_on = [terraform_data.gate]

  ami                         = local.ami
  instance_type               = "t3.micro"
  subnet_id                   = aws_subnet.p.id
  user_data_base64            = base64encode(local.boot)
  user_data_replace_on_change = true
  tags                        = { Name = "replaced-on-change" }
}

resource "aws_instance" "volume_tags" {
  depends_on = [terraform_data.gate]

  ami           = local.ami
  instance_type = "t3.micro"
  subnet_id     = aws_subnet.p.id
  volume_tags   = { team = "shop" }
  tags          = { Name = "volume-tags" }

  root_block_device {
    volume_size = 20
  }
}

resource "aws_launch_template" "encoded" {
  depends_on = [terraform_data.gate]

  name                   = "encoded"
  image_id               = local.ami
  update_default_version = true
  user_data              = base64encode(local.boot)
}

resource "aws_db_instance" "ignored" {
  depends_on = [terraform_data.gate]

  identifier          = "ignored"
  engine              = "postgres"
  instance_class      = "db.t3.micro"
  allocated_storage   = 20
  username            = "shop"
  password            = "first-made-up-word"
  skip_final_snapshot = true

  lifecycle {
    ignore_changes = [password]
  }
}

resource "aws_s3_object" "encoded" {
  depends_on = [terraform_data.gate]

  bucket         = aws_s3_bucket.p.id
  key            = "encoded"
  content_base64 = base64encode(local.boot)
}

resource "aws_ssm_parameter" "write_only" {
  depends_on = [terraform_data.gate]

  name             = "/write-only"
  type             = "SecureString"
  value_wo         = local.word
  value_wo_version = 1
}

resource "aws_key_pair" "unread" {
  depends_on = [terraform_data.gate]

  key_name   = "unread"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f made-up"
}

# Only the answer to its create has the password, so it must not be kept without that.
resource "aws_iam_user_login_profile" "used" {
  depends_on = [terraform_data.gate]

  user            = aws_iam_user.p.name
  password_length = 24
}

output "password" {
  value     = aws_iam_user_login_profile.used.password
  sensitive = true
}

# The provider sets the retention in a second call.
resource "aws_cloudwatch_log_group" "ignored" {
  depends_on = [terraform_data.gate]

  name              = "ignored"
  retention_in_days = 7

  lifecycle {
    ignore_changes = [retention_in_days]
  }
}
