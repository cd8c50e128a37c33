# On the second day, an action fails before a create, an update and a delete. One more create goes on after that failure.
variable "day" { type = number }

action "local_command" "check" {
  config { command = var.day == 1 ? "true" : "false" }
}

resource "terraform_data" "created" {
  count = var.day - 1
  lifecycle {
    action_trigger {
      events  = [before_create]
      actions = [action.local_command.check]
    }
  }
}

resource "terraform_data" "updated" {
  input = var.day
  lifecycle {
    action_trigger {
      events  = [before_update]
      actions = [action.local_command.check]
    }
  }
}

resource "terraform_data" "deleted" {
  count = 2 - var.day
  lifecycle {
    action_trigger {
      events  = [before_destroy]
      actions = [action.local_command.check]
    }
  }
}

resource "terraform_data" "continued" {
  count = var.day - 1
  lifecycle {
    action_trigger {
      events     = [before_create]
      actions    = [action.local_command.check]
      on_failure = continue
    }
  }
}
