# Terraform: an AppRole mount is created, tuned, moved, imported and destroyed. Source: the pages of
# hashicorp/vault 5.9.0 on vault_auth_backend and vault_auth_backends, with AppRole for their GitHub.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

tf_init auth
tf_apply
# The provider drops the errors of a tune request, so only the server can tell whether it worked.
prints '[90000,"unauth"]' json '.data | [.max_lease_ttl, .listing_visibility]' vault read sys/auth/machines/tune

vault write auth/machines/role/web token_policies=web
role_id=$(vault read -field=role_id auth/machines/role/web/role-id)
secret_id=$(vault write -f -field=secret_id auth/machines/role/web/secret-id)

changed=(-var path=fleet/machines -var max_lease_ttl=2h)
tf_apply "${changed[@]}"
prints 7200 json .auth.lease_duration vault write auth/fleet/machines/login role_id="$role_id" secret_id="$secret_id"

# An import cannot tell which tuned values are defaults, so one apply follows it.
tf_reimport vault_auth_backend.machines fleet/machines "${changed[@]}"
tf_apply "${changed[@]}"
prints "$role_id" vault read -field=role_id auth/fleet/machines/role/web/role-id

terraform destroy -auto-approve "${changed[@]}"
prints false json 'has("fleet/machines/")' vault auth list
