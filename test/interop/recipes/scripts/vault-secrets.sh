# The vault command: secrets enable, list, tune, move and disable.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable transit
refused 'path is already in use' vault secrets enable transit
vault secrets enable -path=teams/a -description='Team A' -default-lease-ttl=1h transit
refused 'path is already in use' vault secrets enable -path=teams/a/b transit
refused 'path is already in use' vault secrets enable -path=teams transit
shows '^teams/a/ +transit +transit_[[:alnum:]]+ +Team A' vault secrets list
shows '^teams/a/ +transit .* 3600 +system ' vault secrets list -detailed
accessor=$(vault read -field=accessor sys/mounts/teams/a)

vault secrets tune -description='Team B' -max-lease-ttl=2h teams/a
prints '["Team B",3600,7200]' json '.data | [.description, .default_lease_ttl, .max_lease_ttl]' vault read sys/mounts/teams/a/tune

# Keys of the same name on two mounts are unrelated.
vault write -f transit/keys/orders >/dev/null
vault write -f teams/a/keys/orders >/dev/null
ciphertext=$(vault write -field=ciphertext teams/a/encrypt/orders plaintext="$(b64 order)")
refused 'Code: 400' vault write transit/decrypt/orders ciphertext="$ciphertext"

vault policy write team - <<<'path "teams/a/*" { capabilities = ["update"] }'
token=$(vault token create -policy=team -field=token)
prints "$(b64 order)" as "$token" vault write -field=plaintext teams/a/decrypt/orders ciphertext="$ciphertext"
refused 'Code: 403' as "$token" vault write transit/decrypt/orders ciphertext="$ciphertext"

# A move takes the keys along, but not the policies.
refused 'Code: 400' vault secrets move teams/a transit
shows 'Success! Finished moving' vault secrets move teams/a teams/b
prints "$accessor" vault read -field=accessor sys/mounts/teams/b
prints "$(b64 order)" vault write -field=plaintext teams/b/decrypt/orders ciphertext="$ciphertext"
refused 'Code: 404' vault write teams/a/decrypt/orders ciphertext="$ciphertext"
refused 'Code: 403' as "$token" vault write teams/b/decrypt/orders ciphertext="$ciphertext"

# A disabled mount gives nothing back, and disabling it again is no error.
vault secrets disable teams/b
vault secrets disable teams/b
prints false json 'has("teams/b/")' vault secrets list
refused 'Code: 404' vault write teams/b/decrypt/orders ciphertext="$ciphertext"
vault secrets enable -path=teams/b transit
refused 'No value found' vault list teams/b/keys
vault write -f teams/b/keys/orders >/dev/null
refused 'Code: 400' vault write teams/b/decrypt/orders ciphertext="$ciphertext"
