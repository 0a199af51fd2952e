# Vault Agent logs in by jwt, kubernetes and cert, renews its token, and signs through its proxy.
# Source: the pages on auto-auth of Vault 2.0.
#
# IDENTITIES holds the certificates and tokens; ISSUER and CLUSTER are the URLs of those who made the tokens.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable transit
vault write transit/keys/release type=ecdsa-p256
vault policy write release - <<<'path "transit/sign/release" { capabilities = ["update"] }'
tokens=(token_policies=release token_ttl=1h)

vault auth enable jwt
vault write auth/jwt/config oidc_discovery_url="$ISSUER" oidc_discovery_ca_pem=@"$IDENTITIES/ca.pem"
vault write auth/jwt/role/job role_type=jwt user_claim=repository bound_audiences=signet bound_subject=repo:acme/shop:ref:refs/heads/main "${tokens[@]}"
vault auth enable kubernetes
vault write auth/kubernetes/config kubernetes_host="$CLUSTER" kubernetes_ca_cert=@"$IDENTITIES/cluster.pem" token_reviewer_jwt=@"$IDENTITIES/reviewer.jwt" \
	disable_local_ca_jwt=true
vault write auth/kubernetes/role/web bound_service_account_names=web bound_service_account_namespaces=shop audience=signet "${tokens[@]}"
vault auth enable cert
vault write auth/cert/certs/host certificate=@"$IDENTITIES/ca.pem" allowed_dns_sans='*.shop.example' "${tokens[@]}"

agent=''
trap '[[ -z $agent ]] || kill "$agent"' EXIT

# signs METHOD DISPLAY_NAME SETTINGS runs an agent whose method has these settings.
signs() {
	cat >agent.hcl <<-END
		auto_auth {
		  method "$1" {
		    config = { $3 }
		  }
		  sink "file" {
		    config = { path = "$1.token" }
		  }
		}
		api_proxy {
		  use_auto_auth_token = true
		}
		listener "unix" {
		  address     = "$1.sock"
		  tls_disable = true
		}
	END
	env -u VAULT_TOKEN vault agent -config=agent.hcl >"$1.log" 2>&1 &
	agent=$!
	local end=$((SECONDS + 120))
	until grep -q 'renewed auth token' "$1.log"; do
		if ((SECONDS > end)) || ! kill -0 "$agent"; then wrong "the agent did not log in and renew by $1: $(<"$1.log")"; fi
		sleep 0.2
	done
	shows '^vault:v1:' env -u VAULT_TOKEN VAULT_ADDR="unix://$PWD/$1.sock" vault write -field=signature transit/sign/release input="$(b64 artifact)"
	prints "$2" json .data.display_name vault token lookup "$(<"$1.token")"
	kill "$agent"
	wait "$agent" || true
	agent=''
}

cp -- "$IDENTITIES/job.jwt" . # the agent deletes it
signs jwt jwt-acme/shop 'role = "job", path = "job.jwt"'
signs kubernetes kubernetes-shop-web "role = \"web\", token_path = \"$IDENTITIES/pod.jwt\""
signs cert cert-host "name = \"host\", ca_cert = \"$VAULT_CACERT\", client_cert = \"$IDENTITIES/web.pem\", client_key = \"$IDENTITIES/web.key\""
