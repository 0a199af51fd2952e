# Terraform: wrapped secret ids. Source: wrapping_ttl and with_wrapped_accessor on the page of
# hashicorp/vault 5.9.0 on vault_approle_auth_backend_role_secret_id.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

tf_init wrapped
tf_apply
role_id=$(terraform output -raw role_id)

# login OUTPUT unwraps a secret id and logs in with it.
login() {
	secret_id=$(vault unwrap -field=secret_id "$(terraform output -raw "$1")")
	prints '["build","default"]' json .auth.policies vault write auth/ci/login role_id="$role_id" secret_id="$secret_id"
}
login by_secret_id
tf_settled

# Once its wrapping token is used, the provider replaces the other resource.
used=$(terraform output -raw by_wrapper)
login by_wrapper
tf_apply
unused=$(terraform output -raw by_wrapper)
[[ $unused != "$used" ]]

terraform destroy -auto-approve
refused 'wrapping token is not valid or does not exist' vault unwrap "$unused"
