# A SPIRE server keeps its keys in the server under test, which SOPS uses meanwhile. Source: SPIRE's page
# on the key manager hashicorp_vault at 1.15.3. FREE_ADDRESS is an unused loopback address.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable transit
vault policy write spire - <<'END'
path "transit/keys/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}

path "transit/sign/*" {
  capabilities = ["update"]
}
END
token=$(vault token create -policy=spire -field=token)
vault auth enable -path=my-approle-auth approle
vault write auth/my-approle-auth/role/spire token_policies=spire token_ttl=1h
role_id=$(vault read -field=role_id auth/my-approle-auth/role/spire/role-id)
secret_id=$(vault write -f -field=secret_id auth/my-approle-auth/role/spire/secret-id)

# The path of a Unix socket must be short.
sockets=$(mktemp -d)
pid=''
spire() { spire-server "$@" -socketPath "$sockets/api.sock"; }
stop() {
	[[ -z $pid ]] || { kill "$pid" && wait "$pid"; } || true
	pid=''
}
trap 'code=$?; stop; rm -rf -- "$sockets"; ((code == 0)) || tail -n 20 spire.log' EXIT

# start CA_KEY_TYPE JWT_KEY_TYPE LOGIN starts SPIRE, and waits until it serves.
start() {
	cat >server.conf <<END
server {
  bind_address = "${FREE_ADDRESS%:*}"
  bind_port    = "${FREE_ADDRESS##*:}"
  socket_path  = "$sockets/api.sock"
  trust_domain = "example.org"
  data_dir     = "$PWD"
  ca_key_type  = "$1"
  jwt_key_type = "$2"
}
plugins {
  DataStore "sql" {
    plugin_data {
      database_type     = "sqlite3"
      connection_string = "$PWD/datastore.sqlite3"
    }
  }
  KeyManager "hashicorp_vault" {
    plugin_data {
      vault_addr          = "$VAULT_ADDR"
      key_identifier_file = "$PWD/identifier"
      $3
    }
  }
}
END
	env -u VAULT_TOKEN spire-server run -config server.conf >>spire.log 2>&1 &
	pid=$!
	local deadline=$((SECONDS + 120))
	until spire healthcheck >/dev/null 2>&1; do
		kill -0 "$pid" || wrong 'SPIRE has exited'
		((SECONDS < deadline)) || wrong 'SPIRE did not start'
		sleep 0.2
	done
}

# issues ALGORITHM ALG expects a certificate that OpenSSL verifies, and a JWT with this alg.
issues() {
	spire x509 mint -spiffeID spiffe://example.org/web -write . >/dev/null
	shows OK openssl verify -CAfile bundle.pem svid.pem
	shows "Signature Algorithm: $1" openssl x509 -in svid.pem -noout -text
	spire jwt mint -spiffeID spiffe://example.org/web -audience api >token.jwt
	prints "$2" jq -Rr 'split(".")[0] | gsub("-"; "+") | gsub("_"; "/") | @base64d | fromjson | .alg' token.jwt
}

rotate() {
	local kind id
	for kind in x509 jwt; do
		id=$(spire localauthority $kind prepare -output json | jq -r .prepared_authority.authority_id)
		spire localauthority $kind activate -authorityID "$id" >/dev/null
	done
}
authority() { spire localauthority x509 show -output json | jq -r .active.authority_id; }

start ec-p256 rsa-2048 "token_auth { token = \"$token\" }"
issues ecdsa-with-SHA256 RS256
before=$(authority)

mkdir sops
(cd sops && bash "$recipes/sops.sh")

# After a restart SPIRE finds its keys, and no key of SOPS disturbs it. New keys have the new types.
stop
start rsa-4096 ec-p384 "approle_auth {
  approle_auth_mount_point = \"my-approle-auth\"
  approle_id               = \"$role_id\"
  approle_secret_id        = \"$secret_id\"
}"
prints "$before" authority
issues ecdsa-with-SHA256 RS256
rotate
issues sha256WithRSAEncryption ES384

# The next rotation replaces the first keys, which SPIRE deletes.
rotate
issues sha256WithRSAEncryption ES384
for _ in {1..20}; do [[ $(json length vault list transit/keys) == 4 ]] || sleep 0.2; done
prints 4 json length vault list transit/keys
! grep -E 'level=(error|fatal)' spire.log || wrong 'SPIRE has logged an error'
