# What a new Vault gets first: 15 resources. A second create of a mount fails, and one of a token or a CA makes another.
locals { teams = toset(["a", "b", "c"]) }

resource "vault_mount" "kv" {
  path = "${var.name}-kv"
  type = "kv"
}
resource "vault_mount" "pki" {
  path = "${var.name}-pki"
  type = "pki"
}
resource "vault_pki_secret_backend_root_cert" "ca" {
  backend     = vault_mount.pki.path
  type        = "internal"
  common_name = "example.com"
  key_type    = "ec"
  key_bits    = 256
  ttl         = "86400"
}
resource "vault_pki_secret_backend_role" "server" {
  backend         = vault_pki_secret_backend_root_cert.ca.backend
  name            = "server"
  allowed_domains = ["example.com"]
}

resource "vault_policy" "team" {
  for_each = local.teams
  name     = "${var.name}-${each.key}"
  policy   = "path \"${vault_mount.kv.path}/${each.key}\" { capabilities = [\"read\"] }"
}
resource "vault_identity_entity" "team" {
  for_each = local.teams
  name     = "${var.name}-${each.key}"
  policies = [vault_policy.team[each.key].name]
}
resource "vault_identity_group" "all" {
  name              = var.name
  member_entity_ids = [for entity in vault_identity_entity.team : entity.id]
}

resource "vault_auth_backend" "approle" {
  path = var.name
  type = "approle"
}
resource "vault_approle_auth_backend_role" "ci" {
  backend        = vault_auth_backend.approle.path
  role_name      = "ci"
  token_policies = [vault_policy.team["a"].name]
}
resource "vault_token" "ci" {
  display_name = var.name
  policies     = [vault_policy.team["a"].name]
}
resource "vault_kv_secret" "ci" {
  path      = "${vault_mount.kv.path}/ci"
  data_json = jsonencode({ token = vault_token.ci.client_token })
}
