# The vault command: -wrap-ttl, unwrap and sys/wrapping.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

gone='wrapping token is not valid or does not exist'
vault auth enable -path=ci approle
vault write auth/ci/role/runner token_policies=build
role_id=$(vault read -field=role_id auth/ci/role/runner/role-id)

# The receiver has only the wrapping token. It checks the origin, and unwraps once.
wrapper=$(vault write -f -wrap-ttl=10m -field=wrapping_token auth/ci/role/runner/secret-id)
prints '["auth/ci/role/runner/secret-id",600]' json '.data | [.creation_path, .creation_ttl]' as '' vault write sys/wrapping/lookup token="$wrapper"
secret_id=$(as "$wrapper" vault unwrap -field=secret_id)
refused "$gone" as "$wrapper" vault unwrap
shows '^token_policies .*build' vault write auth/ci/login role_id="$role_id" secret_id="$secret_id"

# A login can be wrapped too.
wrapper=$(vault write -wrap-ttl=10m -field=wrapping_token auth/ci/login role_id="$role_id" secret_id="$secret_id")
token=$(vault unwrap -field=token "$wrapper")
prints auth/ci/login json .data.path as "$token" vault token lookup

# The default policy lets a token wrap its own data.
wrapper=$(as "$token" vault write -field=wrapping_token sys/wrapping/wrap password=swordfish)
renewed=$(vault write -field=wrapping_token sys/wrapping/rewrap token="$wrapper")
refused "$gone" vault unwrap "$wrapper"
prints swordfish as "$token" vault unwrap -field=password "$renewed"

# So can a list.
wrapper=$(json .wrap_info.token vault list -wrap-ttl=10m auth/ci/role)
prints '["runner"]' json . vault unwrap "$wrapper"

# A wrapping token is good for nothing else, and its accessor revokes it.
wrapper=$(vault read -wrap-ttl=10m -field=wrapping_token auth/ci/role/runner/role-id)
refused 'Code: 403' as "$wrapper" vault read auth/ci/role/runner
pair=$(json '.wrap_info | .token + " " + .accessor' vault read -wrap-ttl=10m auth/ci/role/runner/role-id)
vault token revoke -accessor "${pair#* }"
refused "$gone" vault unwrap "${pair% *}"
