# The vault command: keys are backed up at a real Vault, whose address is SOURCE_ADDR, and restored at the
# server under test. Old ciphertexts, signatures and HMACs stay valid, and Vault accepts the new ones.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

old() { VAULT_ADDR=$SOURCE_ADDR vault "$@"; }
old secrets enable transit
vault secrets enable -path=moved transit
order=$(b64 order) context=$(b64 alice)

# move NAME MAKE FIELD SETTINGS... creates a key at Vault, uses both of its versions, and restores it
# here. It sets $first and $second to the results, and $third to a result of the restored key.
move() {
	local name=$1 make=$2 field=$3 input=input
	[[ $make != encrypt ]] || input=plaintext
	local use=(write -field="$field" "$input=$order" context="$context")
	old write "transit/keys/$name" exportable=true allow_plaintext_backup=true "${@:4}" >/dev/null
	first=$(old "${use[@]:0:2}" "transit/$make/$name" "${use[@]:2}")
	old write -f "transit/keys/$name/rotate" >/dev/null
	second=$(old "${use[@]:0:2}" "transit/$make/$name" "${use[@]:2}")
	old read -field=backup "transit/backup/$name" >backup.txt
	vault write moved/restore backup=@backup.txt
	third=$(vault "${use[@]:0:2}" "moved/$make/$name" "${use[@]:2}")
	[[ $third == vault:v2:* ]]
}

cipher() {
	move "$1" encrypt ciphertext "${@:2}"
	prints "$order" vault write -field=plaintext "moved/decrypt/$1" ciphertext="$first" context="$context"
	prints "$order" vault write -field=plaintext "moved/decrypt/$1" ciphertext="$second" context="$context"
	prints "$order" old write -field=plaintext "transit/decrypt/$1" ciphertext="$third" context="$context"
}

# signer NAME MAKE FIELD SETTINGS...
signer() {
	move "$@"
	prints true vault write -field=valid "moved/verify/$1" input="$order" "$3=$first" context="$context"
	prints true vault write -field=valid "moved/verify/$1" input="$order" "$3=$second" context="$context"
	prints true old write -field=valid "transit/verify/$1" input="$order" "$3=$third" context="$context"
}

cipher aes type=aes256-gcm96
cipher chacha type=chacha20-poly1305 derived=true
cipher convergent type=aes128-gcm96 derived=true convergent_encryption=true
[[ $third == "$second" ]]
cipher oaep type=rsa-2048
signer pss sign signature type=rsa-2048
signer ecdsa sign signature type=ecdsa-p384
signer ed25519 sign signature type=ed25519 derived=true
signer aes-hmac hmac hmac type=aes256-gcm96
signer hmac hmac hmac type=hmac key_size=32

refused 'already exists' vault write moved/restore backup=@backup.txt
vault write moved/restore/renamed backup=@backup.txt
prints true vault write -field=valid moved/verify/renamed input="$order" hmac="$first"
