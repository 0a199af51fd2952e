resource "vault_auth_backend" "approle" {
  type = "approle"
}

resource "vault_approle_auth_backend_role" "example" {
  backend        = vault_auth_backend.approle.path
  role_name      = "test-role"
  token_policies = ["default", "dev", "prod"]
}

data "vault_approle_auth_backend_role_id" "example" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.example.role_name
}

resource "vault_approle_auth_backend_role_secret_id" "stored" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.example.role_name
  metadata  = jsonencode({ host = "web-1" })
}

resource "vault_approle_auth_backend_login" "stored" {
  backend   = vault_auth_backend.approle.path
  role_id   = data.vault_approle_auth_backend_role_id.example.role_id
  secret_id = vault_approle_auth_backend_role_secret_id.stored.secret_id
}

ephemeral "vault_approle_auth_backend_role_secret_id" "ephemeral" {
  backend   = vault_auth_backend.approle.path
  mount_id  = vault_approle_auth_backend_role.example.id
  role_name = vault_approle_auth_backend_role.example.role_name
}

resource "vault_approle_auth_backend_login" "ephemeral" {
  backend              = vault_auth_backend.approle.path
  role_id              = vault_approle_auth_backend_role.example.role_id
  secret_id_wo         = ephemeral.vault_approle_auth_backend_role_secret_id.ephemeral.secret_id
  secret_id_wo_version = 1
}

output "token" {
  value     = vault_approle_auth_backend_login.stored.client_token
  sensitive = true
}
