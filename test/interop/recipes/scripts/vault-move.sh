# Runs deploy/vault/migrate.sh, which copies two mounts from a real Vault, whose address is SOURCE_ADDR, to the server
# under test.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

old() { VAULT_ADDR=$SOURCE_ADDR vault "$@"; }
order=$(b64 order) context=$(b64 alice)

old secrets enable -path=payments transit
old write payments/keys/cards derived=true convergent_encryption=true auto_rotate_period=720h
old write payments/keys/receipts type=ecdsa-p256
first=$(old write -field=ciphertext payments/encrypt/cards plaintext="$order" context="$context")
old write -f payments/keys/cards/rotate
second=$(old write -field=ciphertext payments/encrypt/cards plaintext="$order" context="$context")
signature=$(old write -field=signature payments/sign/receipts input="$order")
old policy write checkout - <<'EOF'
path "payments/encrypt/*" { capabilities = ["create", "update"] }
path "payments/decrypt/cards" { capabilities = ["update"] }
EOF
old policy write refunds - <<<'path "payments/verify/receipts" { capabilities = ["update"] }'

old auth enable -path=ci -default-lease-ttl=20m approle
old write auth/ci/role/shop token_policies=checkout,refunds
old write auth/ci/role/job token_policies=refunds secret_id_ttl=24h secret_id_num_uses=5
shop=$(old read -field=role_id auth/ci/role/shop/role-id) job=$(old read -field=role_id auth/ci/role/job/role-id)
lasting=$(old write -field=secret_id -f auth/ci/role/shop/secret-id)
limited=$(old write -field=secret_id auth/ci/role/job/secret-id ttl=1h num_uses=2 cidr_list=127.0.0.0/8 metadata='{"host":"a"}')
destroyed=$(old write -field=secret_id -f auth/ci/role/shop/secret-id)
old write auth/ci/login role_id="$job" secret_id="$limited"
old write auth/ci/role/shop/secret-id/destroy secret_id="$destroyed"
printf 'shop %s\r\nshop %s\njob %s' "$lasting" "$destroyed" "$limited" >secret-ids

migrate=$recipes/../../../../deploy/vault/migrate.sh
export OLD_ADDR=$SOURCE_ADDR OLD_TOKEN=$VAULT_TOKEN NEW_ADDR=$VAULT_ADDR NEW_TOKEN=${ADMIN_TOKEN:-$VAULT_TOKEN}
move() { env "$@" "$migrate" </dev/null; }
untouched() { prints '[false,false,2592000]' json '.data | [.exportable, .allow_plaintext_backup, .auto_rotate_period]' old read payments/keys/cards; }
payments=(MOUNT=payments AUTH=ci POLICIES='checkout refunds')

# Wrong settings stop the script before it creates anything.
shows '^usage: migrate.sh' "$migrate" --help
refused 'not from arguments' env "${payments[@]}" "$migrate" --dry-run
refused 'OLD_TOKEN is empty' move "${payments[@]}" OLD_TOKEN=
refused "POLICIES isn't exported" move MOUNT=payments AUTH=ci
refused 'not a list' move "${payments[@]}" NEW_ADDR="$NEW_ADDR,$NEW_ADDR"
refused 'the same address' move "${payments[@]}" NEW_ADDR="$OLD_ADDR"
mkdir empty programs
refused "can't read the file secret-ids" move --chdir=empty "${payments[@]}"
ln -s "$BASH" programs/bash
refused "can't find vault" move "${payments[@]}" PATH="$PWD/programs"
ln -s "$(command -v vault)" "$(command -v jq)" programs
refused 'GNU date' move "${payments[@]}" PATH="$PWD/programs"
refused "can't read sys/mounts/paymnets in Vault" move "${payments[@]}" MOUNT=paymnets
refused 'AUTH must name a mount of the type approle' move "${payments[@]}" AUTH=token
refused "cards, which isn't below payments/keys" move "${payments[@]}" SKIP=cards
refused "keys/crads, which doesn't exist" move "${payments[@]}" SKIP=payments/keys/crads
refused "can't read sys/mounts in Signet" move "${payments[@]}" NEW_TOKEN=wrong
prints false json 'has("payments/")' vault secrets list

# One run names all that Signet cannot take, and changes nothing in Vault.
if [[ $SERVER == signet ]]; then
	old write -f payments/keys/_legacy
	openssl genpkey -quiet -algorithm RSA -pkeyopt rsa_keygen_pubexp:3 | openssl pkey -pubout |
		old write payments/keys/three/import type=rsa-2048 public_key=-
	old write auth/ci/role/_old token_policies=refunds
	old policy write team/app - <<<'path "a" { capabilities = ["read"] }'
	old policy write taken - <<<'path "a" { capabilities = ["read"] }'
	vault policy write taken - <<<'path "b" { capabilities = ["read"] }'
	old write auth/ci/role/shop/custom-secret-id secret_id=short
	cp secret-ids secret-ids.good
	printf '\nshop short\nwithout-role\n' >>secret-ids
	old policy write mover - <<'EOF'
path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }
path "payments/backup/receipts" { capabilities = ["deny"] }
EOF
	mover=$(old token create -field=token -policy=mover)
	# The user's VAULT_FORMAT must not keep the script from seeing that a policy exists.
	if move "${payments[@]}" OLD_TOKEN="$mover" POLICIES='team/app taken checkout' VAULT_FORMAT=json 2>problems; then
		wrong 'the move succeeded'
	fi
	for problem in 'keys/_legacy: its name' 'keys/three: its RSA exponent' 'role/_old:' 'policy team/app:' 'policy taken:' \
		'line 4 of secret-ids: Signet rejected' 'line 5 of secret-ids: it must have' 'backup/receipts: .* lacks read'; do
		shows "^cannot move .*$problem" cat problems
	done
	prints 8 grep -c '^cannot move' problems
	shows '"b"' vault policy read taken
	untouched
	mv secret-ids.good secret-ids
	payments+=(SKIP='payments/keys/_legacy payments/keys/three auth/ci/role/_old')
fi

# At a terminal, a person can stop before the keys become exportable.
refused 'exportable in Vault, permanently.*: cards receipts' env "${payments[@]}" script -qec "${migrate@Q}" /dev/null <<<no
untouched

move "${payments[@]}"

login=(vault write auth/ci/login role_id="$shop" secret_id="$lasting")
prints 1200 json .auth.lease_duration "${login[@]}"
token=$(json .auth.client_token "${login[@]}")
prints "$order" as "$token" vault write -field=plaintext payments/decrypt/cards ciphertext="$first" context="$context"
prints "$second" as "$token" vault write -field=ciphertext payments/encrypt/cards plaintext="$order" context="$context"
prints true as "$token" vault write -field=valid payments/verify/receipts input="$order" signature="$signature"
as "$token" vault write payments/encrypt/made-on-first-use plaintext="$order"
refused 'permission denied' as "$token" vault write payments/sign/receipts input="$order"
prints 2592000 json .data.auto_rotate_period vault read payments/keys/cards

prints '[true,["127.0.0.0/8"]]' json '.data | [.secret_id_ttl <= 3600, .cidr_list]' \
	vault write auth/ci/role/job/secret-id/lookup secret_id="$limited"
prints a json .auth.metadata.host vault write auth/ci/login role_id="$job" secret_id="$limited"
refused 'invalid' vault write auth/ci/login role_id="$job" secret_id="$limited"
refused 'invalid' vault write auth/ci/login role_id="$shop" secret_id="$destroyed"

# Another run adds a version from Vault, and does not bring back the secret id that is used up.
old write -f payments/keys/receipts/rotate
move "${payments[@]}"
prints 2 json .data.latest_version vault read payments/keys/receipts
prints 2592000 json .data.auto_rotate_period vault read payments/keys/cards
refused 'invalid' vault write auth/ci/login role_id="$job" secret_id="$limited"

# A second mount, with a key of the same name and no roles, gets nothing from the first.
old secrets enable transit
old auth enable approle
old write transit/keys/cards derived=true convergent_encryption=true
old write transit/keys/rsa type=rsa-2048
move MOUNT=transit/ AUTH=approle/ POLICIES=
prints 0 json .data.auto_rotate_period vault read transit/keys/cards

# A key that each server has made by itself is noticed in time.
old write -f transit/keys/both
vault write -f transit/keys/both
refused 'keys/both: Signet has another key' move MOUNT=transit AUTH=approle POLICIES=
prints false json .data.exportable old read transit/keys/both

# A mount that somebody else made is not filled.
old secrets enable -path=theirs transit
vault secrets enable -path=theirs transit
if move MOUNT=theirs AUTH=approle POLICIES= 2>problems; then wrong 'the move succeeded'; fi
shows 'already in use' cat problems
shows 'stopped while creating the mounts' cat problems
