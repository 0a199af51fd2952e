# The vault command: auth enable, list, tune, move and disable, with AppRole.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault auth enable approle
refused 'path is already in use' vault auth enable approle
vault auth enable -path=ci/linux -description='Build hosts' approle
shows '^ci/linux/ +approle +auth_approle_[[:alnum:]]+ +Build hosts' vault auth list
shows '^token/ +token ' vault auth list -detailed

vault auth tune -default-lease-ttl=10m -max-lease-ttl=1h ci/linux
prints '[600,3600]' json '.data | [.default_lease_ttl, .max_lease_ttl]' vault read sys/auth/ci/linux/tune

vault write auth/ci/linux/role/runner token_policies=build
vault write auth/approle/role/runner token_policies=other
role_id=$(vault read -field=role_id auth/ci/linux/role/runner/role-id)
secret_id=$(vault write -f -field=secret_id auth/ci/linux/role/runner/secret-id)
login() { vault write "auth/$1/login" role_id="$role_id" secret_id="$secret_id"; }

prints '[600,["build","default"]]' json '.auth | [.lease_duration, .policies]' login ci/linux
refused 'invalid role or secret ID' login approle
token=$(json .auth.client_token login ci/linux)
prints auth/ci/linux/login json .data.path vault token lookup "$token"

# A move keeps roles and secret ids, and revokes the tokens.
shows 'Success! Finished moving' vault auth move auth/ci/linux auth/builders
refused 'Code: 403' as "$token" vault token lookup
refused 'Code: 40[34]' login ci/linux
token=$(json .auth.client_token login builders)

vault auth disable builders
refused 'Code: 403' as "$token" vault token lookup
prints false json 'has("builders/")' vault auth list
vault auth enable -path=builders approle
refused 'invalid role or secret ID' login builders
refused 'Code: 400' vault auth disable token
