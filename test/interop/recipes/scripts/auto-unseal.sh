# A Vault server unseals itself through the server under test. Source: the tutorial "Auto-unseal Vault
# using transit secrets engine" by HashiCorp, in the edition with a wrapped periodic token. The storage is
# "file", as in its earlier editions. FREE_ADDRESS is an unused loopback address.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault audit enable file file_path="$PWD/audit.log" # the server runs in another directory
vault secrets enable transit
vault write -f transit/keys/autounseal >/dev/null
vault policy write autounseal - <<'END'
path "transit/encrypt/autounseal" {
  capabilities = ["update"]
}
path "transit/decrypt/autounseal" {
  capabilities = ["update"]
}
END
vault token create -orphan -policy=autounseal -wrap-ttl=120 -period=24h -field=wrapping_token >wrapping-token.txt
token=$(vault unwrap -field=token "$(cat wrapping-token.txt)")
prints '[true,86400]' json '.data | [.orphan, .period]' vault token lookup "$token"

cat >config-autounseal.hcl <<END
disable_mlock = true

storage "file" {
  path = "vault-2"
}

listener "tcp" {
  address     = "$FREE_ADDRESS"
  tls_disable = "true"
}

seal "transit" {
  address         = "$VAULT_ADDR"
  disable_renewal = "false"
  key_name        = "autounseal"
  mount_path      = "transit/"
  tls_skip_verify = "true"
}
END

second() { VAULT_ADDR=http://$FREE_ADDRESS vault "$@"; }
pid=''
start() {
	VAULT_TOKEN=$token vault server -config=config-autounseal.hcl >>vault-2.log 2>&1 &
	pid=$!
}
stop() {
	[[ -z $pid ]] || { kill "$pid" && wait "$pid"; } || true
	pid=''
}
trap 'code=$?; stop; ((code == 0)) || tail -n 20 vault-2.log' EXIT

# await PATTERN waits until a line of the second server's status matches.
await() {
	local deadline=$((SECONDS + 120))
	until grep -Eq -- "$1" <<<"$(second status 2>&1 || true)"; do
		kill -0 "$pid" || wrong 'the second server has exited'
		((SECONDS < deadline)) || wrong "the second server's status never matched $1"
		sleep 0.2
	done
}

start
await '^Initialized +false'
root_token=$(json .root_token second operator init)
await '^Sealed +false'
as "$root_token" second policy write kept - <<<'path "kept" { capabilities = ["read"] }'

# It unseals again after a restart, also when the key has a new version.
stop
vault write -f transit/keys/autounseal/rotate >/dev/null
start
await '^Sealed +false'
shows '^Seal Type +transit' second status
shows kept as "$root_token" second policy read kept
shows '^[0-9]+$' json .data.last_renewal_time vault token lookup "$token"

# The audit log shows the decryption.
for _ in {1..50}; do grep -q transit/decrypt/autounseal audit.log || sleep 0.1; done
shows transit/decrypt/autounseal jq . audit.log

# Without a valid token it does not start.
stop
vault token revoke "$token"
refused 'Code: 403' as "$token" vault server -config=config-autounseal.hcl
