# The vault command: batch tokens from the token store, from a role and from an AppRole mount.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable -path=shop transit
vault write -f shop/keys/orders >/dev/null
vault policy write app - <<'END'
path "shop/encrypt/orders" { capabilities = ["update"] }
path "auth/token/create" { capabilities = ["update"] }
END
encrypt() { as "$1" vault write -field=ciphertext shop/encrypt/orders plaintext="$(b64 order)"; }

parent=$(vault token create -policy=app -field=token)
token=$(as "$parent" vault token create -type=batch -policy=app -ttl=20m -field=token)
prints '["batch","",false,false]' json '.data | [.type, .accessor, .renewable, .orphan]' as "$token" vault token lookup
shows ^vault:v1: encrypt "$token"
refused 'batch tokens cannot be renewed' as "$token" vault token renew
refused 'batch tokens cannot be revoked' vault token revoke "$token"
refused 'batch tokens cannot create more tokens' as "$token" vault token create

# It ends with its parent.
vault token revoke "$parent"
refused 'Code: 403' encrypt "$token"

vault write auth/token/roles/jobs allowed_policies=app token_type=batch orphan=true renewable=false
token=$(vault token create -role=jobs -field=token)
prints batch json .data.type vault token lookup "$token"

# The type comes from the role or from the mount.
vault auth enable -path=jobs approle
login() {
	role_id=$(vault read -field=role_id "auth/jobs/role/$1/role-id")
	secret_id=$(vault write -f -field=secret_id "auth/jobs/role/$1/secret-id")
	token=$(vault write -field=token auth/jobs/login role_id="$role_id" secret_id="$secret_id")
	prints batch json .data.type as "$token" vault token lookup
	shows ^vault:v1: encrypt "$token"
}
vault write auth/jobs/role/by-role token_policies=app token_type=batch token_ttl=20m
login by-role
vault auth tune -token-type=batch jobs
vault write auth/jobs/role/by-mount token_policies=app token_ttl=20m
login by-mount
