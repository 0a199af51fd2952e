# Terraform: a role, secret ids and logins. Source: the pages of hashicorp/vault 5.9.0 on
# vault_approle_auth_backend_role, _role_id, _role_secret_id (stored and ephemeral) and _login.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

tf_init approle
tf_apply
token=$(terraform output -raw token)
prints '[["default","dev","prod"],"web-1"]' json '.data | [.policies, .meta.host]' as "$token" vault token lookup

tf_reimport vault_auth_backend.approle approle
tf_reimport vault_approle_auth_backend_role.example auth/approle/role/test-role
tf_settled

terraform destroy -auto-approve
refused 'Code: 403' as "$token" vault token lookup
prints false json 'has("approle/")' vault auth list
