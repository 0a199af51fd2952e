# Runs after the commands of docs/clients/python.md or docs/clients/nodejs.md, while the example's service is listening.
# shellcheck shell=bash

# expect STATUS NAME TOKEN
expect() {
	local status
	status=$(curl -sS -o /dev/null -w '%{http_code}' -H "Authorization: Bearer $3" http://127.0.0.1:8080/orders)
	[[ -n $3 && $status == "$1" ]] || { echo "$2 got $status, want $1" && exit 1; }
}
token=$(token_for 'jwt/sign/*' jwt/grant/acme/access)
issue() { SIGNET_TOKEN=$token signet jwt sign "$@" --sub user:1 --scope orders:read; }
log_in() { SIGNET_TOKEN=$token signet grant create acme access --sub user:1 --scope orders:read --field token --client-id "$@"; }

signet profile write acme typed --audience api://orders --scope orders:read --typ JWT
signet profile write acme stock --audience api://stock --scope orders:read
signet issuer create other --issuer "$SIGNET_ADDR/issuers/other"
signet profile write other access --audience api://orders --scope orders:read
for client in bound unbound; do signet application write "$client"; done
public=(--profile access --redirect-uri https://shop.example/cb --auth-method none)
signet client write acme bound "${public[@]}" --dpop
signet client write acme unbound "${public[@]}" --allow-unbound-tokens

valid=$(issue acme access) unscoped=$(SIGNET_TOKEN=$token signet jwt sign acme access --sub user:1)
expect 200 'a valid token' "$valid"
expect 401 'a wrong typ' "$(issue acme typed)"
expect 401 'a wrong audience' "$(issue acme stock)"
expect 401 'another issuer' "$(issue other access)"
expect 401 'a wrong signature' "${valid%.*}.${unscoped##*.}"
expect 403 'a missing scope' "$unscoped"
expect 200 'an unbound token' "$(log_in unbound)"
expect 401 'a bound token without a proof' "$(log_in bound --dpop-jkt NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs)"
