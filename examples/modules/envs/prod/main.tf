# A root module that calls a module in another folder. See docs/modules.md.

variable "name" {
  type    = string
  default = "world"
}

module "greeting" {
  source = "../../modules/greeting"
  name   = var.name
}

output "greeting" {
  value = module.greeting.text
}
