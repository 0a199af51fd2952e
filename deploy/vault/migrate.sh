#!/usr/bin/env bash
# Copies a transit mount and an AppRole mount from Vault to Signet. See docs/upgrade/coming-from-vault.md.
set -euo pipefail
set -o noglob # lists of names are split into words, but aren't file patterns

usage() {
	cat <<'END'
usage: migrate.sh [--help]

Copies a transit mount and an AppRole mount, with their keys, policies, roles,
and secret IDs, from a running Vault to the same paths in Signet.

WARNING: This permanently makes the keys exportable in Vault. At a terminal, the
script asks first, and later waits for you to switch the clients before it turns
automatic rotation back on. Without a terminal, it neither asks nor waits.

Environment variables:
  OLD_ADDR, OLD_TOKEN     Vault's address, and an administrator's token
  NEW_ADDR, NEW_TOKEN     one Signet address, and an administrator's token
  OLD_CACERT, NEW_CACERT  each server's CA certificate file (optional)
  MOUNT                   the transit mount, such as transit
  AUTH                    the AppRole mount without auth/, such as approle
  POLICIES                the policies to copy, separated by spaces, or ''
  SKIP                    keys and roles to leave behind, separated by spaces,
                          as MOUNT/keys/NAME or auth/AUTH/role/NAME (optional)

Files in the working directory:
  secret-ids              the secret IDs to copy, with "ROLE SECRET_ID" on each
                          line. You create this file, and it may be empty.
  copied                  the script's progress, so that you can run it again
  rotation-periods.*      the only copy of the keys' rotation periods until the
                          script has finished

Needs vault, jq, and GNU date. The guide is upgrade/coming-from-vault.md in
Signet's manual.

Exit codes: 0 finished, 1 failed or stopped, 2 wrong usage.
END
}

say() { printf 'migrate.sh: %s\n' "$*" >&2; }

fail() {
	trap - EXIT
	say "$*"
	exit 1
}

misuse() {
	say "$*; see $0 --help"
	exit 2
}

# stage ACTIVITY announces what the script does next, and names it again if a command fails.
stage() {
	activity=$1
	say "$activity"
	trap 'fail "stopped while $activity; fix any error above, and run the script again from this directory"' EXIT
}

# confirm TEXT prints the text. At a terminal, it stops the script unless the user agrees.
confirm() {
	local answer
	say "$1"
	[[ -t 0 ]] || return 0

	read -r -p 'Type yes to continue: ' answer || answer=no
	[[ $answer == yes ]] || fail 'stopped; to continue, run the script again from this directory'
}

# These variables would change the vault command's output, or send both servers' requests to one agent.
unset VAULT_FORMAT VAULT_WRAP_TTL VAULT_AGENT_ADDR

# old and new run a vault command on Vault and on Signet.
old() { VAULT_ADDR=$OLD_ADDR VAULT_TOKEN=$OLD_TOKEN VAULT_CACERT=${OLD_CACERT:-} vault "$@"; }
new() { VAULT_ADDR=$NEW_ADDR VAULT_TOKEN=$NEW_TOKEN VAULT_CACERT=${NEW_CACERT:-} VAULT_NAMESPACE='' vault "$@"; }

# copy PATH reads a path in Vault, and writes the result to the same path in Signet.
copy() {
	local data
	data=$(old read -format=json "$1" | jq -e .data) || return
	printf %s "$data" | new write "$1" - >/dev/null
}

# names old|new PATH lists the names below a path, except those in SKIP.
names() {
	local list
	# vault reports an empty list as a failure that prints {}.
	list=$("$1" list -format=json "$2") || [[ $list == '{}' ]] || return
	jq -r --arg at "$2/" --arg skip "${SKIP:-}" '.[] | select($at + . | IN($skip | splits("\\s+")) | not)' <<<"$list"
}

# Each line of the progress file begins with the accessor of a mount in Signet, so several migrations can share it.
is_copied() { grep -qxF -- "$*" copied; }
mark_copied() { echo "$*" >>copied; }

# Problems are collected, so that one run reports all of them before it changes anything in Vault.
problems=()
problem() { problems+=("$*"); }

check_usage() {
	local name
	for name in OLD_ADDR OLD_TOKEN NEW_ADDR NEW_TOKEN MOUNT AUTH; do
		[[ -n ${!name:-} ]] || misuse "$name is empty or isn't exported"
	done
	[[ -n ${POLICIES+set} ]] || misuse "POLICIES isn't exported (to copy no policies, export POLICIES='')"
	[[ $NEW_ADDR != *,* ]] || misuse 'NEW_ADDR must be one address, not a list'
	[[ $OLD_ADDR != "$NEW_ADDR" ]] || misuse 'OLD_ADDR and NEW_ADDR are the same address'
	[[ -r secret-ids ]] || misuse "can't read the file secret-ids (to copy no secret IDs, create an empty file)"

	# Vault prints the paths of mounts with a trailing slash.
	MOUNT=${MOUNT%/}
	AUTH=${AUTH%/}
}

check_programs() {
	local name
	for name in vault jq; do
		command -v "$name" >/dev/null || fail "can't find $name; install it, or add its directory to PATH"
	done
	date -d 2000-01-01T00:00:00.5Z >/dev/null 2>&1 || fail "date can't read Vault's times; put GNU date first in PATH"
}

# check_mount API_PATH TYPE VARIABLE stops the script unless Vault has a mount of that type.
check_mount() {
	local type
	type=$(old read -field=type "$1") || fail "can't read $1 in Vault; check OLD_ADDR, OLD_CACERT, OLD_TOKEN, and $3"
	[[ $type == "$2" ]] || fail "$3 must name a mount of the type $2, but ${!3} has the type $type"
}

# check_skipped rejects a typo in SKIP, which would otherwise make the intended key exportable.
check_skipped() {
	local path parent listed
	for path in ${SKIP:-}; do
		parent=${path%/*}
		[[ $parent == "$MOUNT/keys" || $parent == "auth/$AUTH/role" ]] ||
			fail "SKIP contains $path, which isn't below $MOUNT/keys or auth/$AUTH/role"

		listed=$(SKIP='' names old "$parent")
		grep -qxF -- "${path##*/}" <<<"$listed" || fail "SKIP contains $path, which doesn't exist in Vault"
	done
}

# copy_mount secrets|auth PATH TYPE API_PATH SETTINGS_PATH enables a mount in Signet, and copies its settings. It fails
# if someone else has enabled that mount.
copy_mount() {
	local command=$1 path=$2 type=$3 api_path=$4 settings_path=$5 from to
	from=$(old read -field=accessor "$api_path")
	to=$(new read -field=accessor "$api_path" 2>/dev/null) || to=

	if ! is_copied "$to $from"; then
		new "$command" enable -path="$path" "$type" >/dev/null
		to=$(new read -field=accessor "$api_path")
		mark_copied "$to $from"
	fi

	if ! is_copied "$to settings"; then
		copy "$settings_path"
		mark_copied "$to settings"
	fi
}

copy_policies() {
	local present policy text
	present=$(new policy list)

	for policy in $POLICIES; do
		if ! text=$(old policy read "$policy"); then
			problem "policy $policy: it can't be read in Vault"
		elif ! grep -qixF -- "$policy" <<<"$present"; then
			new policy write "$policy" - <<<"$text" >/dev/null ||
				problem "policy $policy: Signet rejected it with the error above"
		elif [[ $(new policy read "$policy") != "$text" ]]; then
			problem "policy $policy: Signet has a different policy with this name"
		fi
	done
}

copy_roles() {
	local roles role path
	roles=$(names old "auth/$AUTH/role")

	for role in $roles; do
		if is_copied "$auth_accessor role $role"; then continue; fi

		path=auth/$AUTH/role/$role
		if copy "$path" && copy "$path/role-id"; then
			mark_copied "$auth_accessor role $role"
		else
			problem "$path: copying it failed with the error above"
		fi
	done
}

# copy_secret_id LINE ROLE SECRET_ID copies a secret ID with its remaining lifetime and uses. Messages name only the
# line, because any word of a malformed line could be a secret.
copy_secret_id() {
	local line="line $1 of secret-ids" role=$2 id=$3
	local path=auth/$AUTH/role/$role entry accessor expiration ttl=0 request
	if [[ -z $id ]]; then
		problem "$line: it must have a role and a secret ID"
		return
	fi
	if ! is_copied "$auth_accessor role $role"; then
		say "skipped $line, because its role wasn't copied"
		return
	fi

	entry=$(printf %s "$id" | old write -format=json "$path/secret-id/lookup" secret_id=-)
	if [[ -z $entry ]]; then
		say "skipped $line, because Vault doesn't have that secret ID"
		return
	fi

	accessor=$(jq -r .data.secret_id_accessor <<<"$entry")
	if is_copied "$auth_accessor secret-id $accessor"; then return; fi

	if [[ $(jq .data.secret_id_ttl <<<"$entry") != 0 ]]; then
		expiration=$(date -d "$(jq -r .data.expiration_time <<<"$entry")" +%s)
		ttl=$((expiration - $(date +%s)))
		if ((ttl <= 0)); then
			say "skipped $line, because that secret ID has expired"
			return
		fi
	fi

	request=$(id=$id jq --argjson ttl "$ttl" '.data | {
		secret_id: env.id, ttl: $ttl, num_uses: .secret_id_num_uses,
		metadata: (.metadata // {} | tojson), cidr_list, token_bound_cidrs
	}' <<<"$entry")
	if printf %s "$request" | new write "$path/custom-secret-id" - >/dev/null; then
		mark_copied "$auth_accessor secret-id $accessor"
	else
		problem "$line: Signet rejected the secret ID with the error above"
	fi
}

copy_secret_ids() {
	local line=0 role id
	while IFS=$' \t\r' read -r role id || [[ -n $role ]]; do
		line=$((line + 1))
		[[ -z $role ]] || copy_secret_id "$line" "$role" "${id%$'\r'}"
	done <secret-ids
}

# key_faults KEY NAMES_IN_SIGNET prints the reasons why Signet would reject a key, if there are any.
key_faults() {
	old read -format=json "$MOUNT/keys/$1" | jq -r --argjson taken "$(grep -cxF -- "$1" <<<"$2")" '
		def versions: .keys[]? | objects;
		def valid_name: test("^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$") and (test("[0-9a-fA-F]{96}") | not);

		# A key that an earlier run copied already allows backups.
		def name_conflict: $taken > 0 and (.allow_plaintext_backup | not);

		# The exponent is at the end of the PEM block, in one of three base64 alignments.
		def exponent_is_65537: gsub("\\s"; "") | test("(IDAQAB|AgMBAAE=|CAwEAAQ==)-");
		def unusual_exponent: (.type | startswith("rsa")) and any(versions.public_key; exponent_is_65537 | not);

		# Signet stores about this many bytes for each version, and limits the size of a restored key.
		def version_bytes: {
			"aes128-gcm96": 365, "aes256-gcm96": 380, "chacha20-poly1305": 390, "xchacha20-poly1305": 395,
			"hmac": (250 + (.key_size // 512)),
			"ed25519": 490, "ecdsa-p256": 580, "ecdsa-p384": 660, "ecdsa-p521": 755,
			"rsa-2048": 1880, "rsa-3072": 2590, "rsa-4096": 3320
		}[.type];
		def version_count: .latest_version - ([.min_available_version, 1] | max) + 1;
		def certificate_bytes: [versions.certificate_chain | length] | add // 0;
		def too_large: version_count * (version_bytes // 0) + certificate_bytes > 512000;

		.data | [
			(select(.name | valid_name | not) | "its name is not valid in Signet"),
			(select(name_conflict) | "Signet has another key with this name"),
			(select(version_bytes == null) | "Signet does not support the type \(.type)"),
			(select(.soft_deleted) | "it is soft-deleted"),
			(select(.derived and .kdf != "hkdf_sha256") | "it is derived with \(.kdf)"),
			(select(.convergent_encryption_version | IN(1, 2)) | "it uses an old version of convergent encryption"),
			(select(unusual_exponent) | "its RSA exponent is not 65537"),
			(select(too_large) | "it has too many versions, so rewrap its data and trim it")
		] | join("; ")'
}

# check_capability old|new CAPABILITY PATH
check_capability() {
	"$1" token capabilities "$3" | grep -Eqw "root|$2" || problem "$3: the $1 server's token lacks $2"
}

check_keys() {
	local present key faults
	present=$(names new "$MOUNT/keys")

	for key in $keys; do
		faults=$(key_faults "$key" "$present")
		if [[ -n $faults ]]; then
			problem "$MOUNT/keys/$key: $faults"
			continue
		fi

		check_capability old update "$MOUNT/keys/$key/config"
		check_capability old read "$MOUNT/backup/$key"
		check_capability new update "$MOUNT/restore/$key"
	done
}

stop_if_problems() {
	((${#problems[@]} > 0)) || return 0

	printf 'cannot move %s\n' "${problems[@]}" >&2
	say 'this run changed nothing in Vault'
	fail 'fix these problems, or leave the items out (see SKIP, POLICIES, and secret-ids), and run the script again'
}

# copy_key KEY also turns off automatic rotation, so that the servers can't create different versions with one number.
copy_key() {
	local key=$1 period
	period=$(old read -format=json "$MOUNT/keys/$key" | jq .data.auto_rotate_period)
	[[ $period == 0 ]] || echo "$key $period" >>"$periods_file"

	old write "$MOUNT/keys/$key/config" exportable=true allow_plaintext_backup=true auto_rotate_period=0 >/dev/null
	old read -field=backup "$MOUNT/backup/$key" | new write "$MOUNT/restore/$key" backup=- force=true >/dev/null
}

resume_rotation() {
	local key period
	while read -r key period; do
		grep -qxF -- "$key" <<<"$keys" || continue
		new write "$MOUNT/keys/$key/config" auto_rotate_period="$period" >/dev/null
	done <"$periods_file"
}

if [[ ${1:-} == --help || ${1:-} == -h ]]; then
	usage
	exit
fi
(($# == 0)) || misuse 'the script takes its settings from environment variables, not from arguments'
check_usage
check_programs

stage 'checking the settings'
check_mount "sys/mounts/$MOUNT" transit MOUNT
check_mount "sys/auth/$AUTH" approle AUTH
check_skipped
new read sys/mounts >/dev/null || fail "can't read sys/mounts in Signet; check NEW_ADDR, NEW_CACERT, and NEW_TOKEN"
periods_file=rotation-periods.$(old read -field=accessor "sys/mounts/$MOUNT")
touch copied "$periods_file"

stage 'creating the mounts'
copy_mount secrets "$MOUNT" transit "sys/mounts/$MOUNT" "$MOUNT/config/keys"
copy_mount auth "$AUTH" approle "sys/auth/$AUTH" "sys/mounts/auth/$AUTH/tune"
auth_accessor=$(new read -field=accessor "sys/auth/$AUTH")

stage 'copying the policies, roles, and secret IDs'
copy_policies
copy_roles
copy_secret_ids

stage 'checking the keys'
keys=$(names old "$MOUNT/keys")
check_keys
stop_if_problems

confirm "these keys will become exportable in Vault, permanently, and will stop rotating there: ${keys//$'\n'/ }"
for key in $keys; do
	stage "copying the key $key"
	copy_key "$key"
done

stage 'waiting for you to switch the clients to Signet'
confirm "continue only when no client uses Vault, because Vault won't have the key versions that Signet creates"

stage 'turning automatic rotation back on in Signet'
resume_rotation

trap - EXIT
say "finished migrating $MOUNT and auth/$AUTH"
