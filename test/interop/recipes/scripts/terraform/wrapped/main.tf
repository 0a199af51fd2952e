resource "vault_auth_backend" "ci" {
  type = "approle"
  path = "ci"
}

resource "vault_approle_auth_backend_role" "runner" {
  backend        = vault_auth_backend.ci.path
  role_name      = "runner"
  token_policies = ["build"]
}

# The provider tracks the first by the accessor of the wrapping token, and the second by that of the
# secret id.
resource "vault_approle_auth_backend_role_secret_id" "by_wrapper" {
  backend      = vault_auth_backend.ci.path
  role_name    = vault_approle_auth_backend_role.runner.role_name
  wrapping_ttl = "30m"
}

resource "vault_approle_auth_backend_role_secret_id" "by_secret_id" {
  backend               = vault_auth_backend.ci.path
  role_name             = vault_approle_auth_backend_role.runner.role_name
  wrapping_ttl          = "30m"
  with_wrapped_accessor = true
}

output "role_id" {
  value = vault_approle_auth_backend_role.runner.role_id
}

output "by_wrapper" {
  value     = vault_approle_auth_backend_role_secret_id.by_wrapper.wrapping_token
  sensitive = true
}

output "by_secret_id" {
  value     = vault_approle_auth_backend_role_secret_id.by_secret_id.wrapping_token
  sensitive = true
}
