# A small cloud stack, for the real aws provider against the simulator moto.
variable "balancer" { default = true } # its create takes a minute

provider "aws" {
  skip_credentials_validation = true
  skip_metadata_api_check     = true
}

resource "random_password" "db" { length = 20 }
resource "aws_ssm_parameter" "db" {
  name  = "/shop/db"
  type  = "SecureString"
  value = random_password.db.result
}

resource "aws_vpc" "main" {
  cidr_block = "10.9.0.0/16"
  tags       = { Name = "shop" }
}
resource "aws_subnet" "zone" {
  count             = 2
  vpc_id            = aws_vpc.main.id
  cidr_block        = "10.9.${count.index}.0/24"
  availability_zone = ["us-east-1a", "us-east-1b"][count.index]
}
resource "aws_internet_gateway" "out" { vpc_id = aws_vpc.main.id }
resource "aws_route_table" "out" { vpc_id = aws_vpc.main.id }
resource "aws_security_group" "node" {
  name   = "shop-node"
  vpc_id = aws_vpc.main.id
}

# These three types do not import by their own ID.
resource "aws_route" "out" {
  route_table_id         = aws_route_table.out.id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.out.id
}
resource "aws_route_table_association" "out" {
  count          = 2
  route_table_id = aws_route_table.out.id
  subnet_id      = aws_subnet.zone[count.index].id
}
resource "aws_security_group_rule" "ssh" {
  security_group_id = aws_security_group.node.id
  type              = "ingress"
  protocol          = "tcp"
  from_port         = 22
  to_port           = 22
  cidr_blocks       = ["10.9.0.0/16"]
}

resource "aws_iam_role" "node" {
  name = "shop-node"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }]
  })
}

# The slow creates: a fixed name (5 s), IDs that the server picks (10 s), and a fixed name with such an ID (60 s).
resource "aws_iam_instance_profile" "node" {
  name       = "shop-node"
  role       = aws_iam_role.node.name
  depends_on = [aws_route.out, aws_route_table_association.out, aws_security_group_rule.ssh]
}
resource "aws_instance" "node" {
  count                  = 2
  ami                    = "ami-12c6146b"
  instance_type          = "t3.micro"
  subnet_id              = aws_subnet.zone[count.index].id
  vpc_security_group_ids = [aws_security_group.node.id]
  tags                   = { Name = "shop-${count.index}" }
  depends_on             = [aws_route.out, aws_route_table_association.out, aws_security_group_rule.ssh]
}
resource "aws_lb" "api" {
  count              = var.balancer ? 1 : 0
  name               = "shop-api"
  load_balancer_type = "network"
  subnets            = aws_subnet.zone[*].id
  depends_on         = [aws_route.out]
}
