# Functions shared by the recipes in this directory. Source this file; do not run it.
#
# test/interop/recipes starts each recipe in an empty directory, which is also its HOME. VAULT_ADDR and
# VAULT_TOKEN name a new development server and its root token. SERVER is "signet" or "vault".
# shellcheck shell=bash

set -Eeuo pipefail
recipes=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
trap 'printf "%s:%s: failed: %s\n" "${BASH_SOURCE[0]##*/}" "$LINENO" "$BASH_COMMAND" >&2' ERR

# wrong MESSAGE reports the line of the recipe that led here, and exits.
wrong() {
	local last=$((${#BASH_LINENO[@]} - 2))
	printf '%s:%s: failed: %s\n' "${0##*/}" "${BASH_LINENO[last]}" "$1" >&2
	exit 1
}

# prints WANT COMMAND... expects the command to succeed with exactly this output.
prints() {
	local want=$1 got
	shift
	got=$("$@") || wrong "$*"
	[[ $got == "$want" ]] || wrong "$*: printed \"$got\", want \"$want\""
}

# shows PATTERN COMMAND... expects the command to succeed, and a line of its output to match.
shows() {
	local pattern=$1 got
	shift
	got=$("$@") || wrong "$*"
	grep -Eq -- "$pattern" <<<"$got" || wrong "$*: nothing matches $pattern in: $got"
}

# refused PATTERN COMMAND... expects the command to fail with a message that matches.
refused() {
	local pattern=$1 got
	shift
	if got=$(trap - ERR && "$@" 2>&1); then wrong "$*: succeeded"; fi
	grep -Eq -- "$pattern" <<<"$got" || wrong "$*: nothing matches $pattern in: $got"
}

# json FILTER COMMAND... passes the JSON output of a vault command through jq.
json() {
	local filter=$1
	shift
	VAULT_FORMAT=json "$@" | jq -cr "$filter"
}

# as TOKEN COMMAND... runs a command with another token.
as() { VAULT_TOKEN=$1 "${@:2}"; }

b64() { printf '%s' "$1" | base64 | tr -d '\n'; }

# tf_init NAME copies a configuration from terraform/. The provider comes from a local directory.
tf_init() {
	cp -- "$recipes/terraform/provider.tf" "$recipes/terraform/$1"/*.tf .
	terraform init -plugin-dir="$TERRAFORM_PLUGINS" >/dev/null
}

# tf_apply [ARGUMENTS] applies the configuration and expects the next plan to be empty.
# shellcheck disable=SC2120 # the arguments are optional
tf_apply() {
	terraform apply -auto-approve "$@" || wrong "terraform apply $*"
	tf_settled "$@"
}
tf_settled() { terraform plan -detailed-exitcode "$@" || wrong "terraform plan $*: not empty"; }

# tf_reimport ADDRESS ID [ARGUMENTS] forgets a resource and imports it again.
tf_reimport() {
	terraform state rm "$1"
	terraform import "${@:3}" "$1" "$2" || wrong "terraform import $1 $2"
}
