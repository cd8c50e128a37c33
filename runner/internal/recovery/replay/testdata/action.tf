# The second day invokes an action that lasts until it is stopped.
variable "day" { type = number }

action "local_command" "migrate" {
  config {
    command   = "sh"
    arguments = ["-c", "touch begun; exec sleep 30"]
  }
}

resource "terraform_data" "shop" {
  input = var.day
  lifecycle {
    action_trigger {
      events  = [after_update]
      actions = [action.local_command.migrate]
    }
  }
}
