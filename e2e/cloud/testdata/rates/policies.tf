# A policy and a secret for each of five teams: 15 resources, whose creates overwrite what exists.
locals { teams = toset(["a", "b", "c", "d", "e"]) }

resource "vault_policy" "team" {
  for_each = local.teams
  name     = "${var.name}-${each.key}"
  policy   = "path \"secret/data/${var.name}/${each.key}\" { capabilities = [\"read\"] }"
}
resource "random_password" "team" {
  for_each = local.teams
  length   = 24
}
resource "vault_kv_secret_v2" "team" {
  for_each  = local.teams
  mount     = "secret"
  name      = "${var.name}/${each.key}"
  data_json = jsonencode({ password = random_password.team[each.key].result, policy = vault_policy.team[each.key].name })
}
