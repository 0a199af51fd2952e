# The vault command: RSA encryption, data keys, derived and convergent keys, upsert and ML-DSA.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable -path=shop transit
order=$(b64 order) alice=$(b64 alice) bob=$(b64 bob)
encrypt() { vault write -field=ciphertext "shop/encrypt/$1" plaintext="$order" "${@:2}"; }
decrypt() { vault write -field=plaintext "shop/decrypt/$1" ciphertext="$2" "${@:3}"; }

vault write shop/keys/rsa type=rsa-2048 >/dev/null
ciphertext=$(encrypt rsa)
vault write -f shop/keys/rsa/rotate >/dev/null
ciphertext=$(vault write -field=ciphertext shop/rewrap/rsa ciphertext="$ciphertext")
[[ $ciphertext == vault:v2:* ]]
prints "$order" decrypt rsa "$ciphertext"

# OpenSSL encrypts to the public key.
json '.data.keys["2"].public_key' vault read shop/keys/rsa >rsa.pem
ciphertext=$(printf order | openssl pkeyutl -encrypt -pubin -inkey rsa.pem -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256 | openssl base64 -A)
prints "$order" decrypt rsa "vault:v2:$ciphertext"

for bits in 128 256 512; do
	pair=$(json '.data | .plaintext + " " + .ciphertext' vault write shop/datakey/plaintext/rsa bits=$bits)
	prints "${pair% *}" decrypt rsa "${pair#* }"
	(($(openssl base64 -d -A <<<"${pair% *}" | wc -c) * 8 == bits))
done

vault write shop/keys/derived derived=true >/dev/null
ciphertext=$(encrypt derived context="$alice")
prints "$order" decrypt derived "$ciphertext" context="$alice"
refused 'Code: 400' decrypt derived "$ciphertext" context="$bob"
refused context encrypt derived

vault write shop/keys/convergent derived=true convergent_encryption=true >/dev/null
ciphertext=$(encrypt convergent context="$alice")
prints "$ciphertext" encrypt convergent context="$alice"
other=$(encrypt convergent context="$bob")
[[ $other != "$ciphertext" ]]

vault write shop/keys/signing type=ed25519 derived=true >/dev/null
signature=$(vault write -field=signature shop/sign/signing input="$order" context="$alice")
prints true vault write -field=valid shop/verify/signing input="$order" context="$alice" signature="$signature"
prints false vault write -field=valid shop/verify/signing input="$order" context="$bob" signature="$signature"

# A key that is not derived ignores the context.
vault write -f shop/keys/plain >/dev/null
ciphertext=$(encrypt plain context="$alice")
prints "$order" decrypt plain "$ciphertext" context="$bob"

vault policy write app - <<'END'
path "shop/encrypt/new-*" { capabilities = ["create", "update"] }
path "shop/encrypt/*" { capabilities = ["update"] }
END
token=$(vault token create -policy=app -field=token)
vault write shop/config/keys disable_upsert=true >/dev/null
refused 'Code: 40[03]' as "$token" encrypt new-1
vault write shop/config/keys disable_upsert=false >/dev/null
ciphertext=$(as "$token" encrypt new-1)
prints "$order" decrypt new-1 "$ciphertext"
refused 'Code: 403' as "$token" encrypt other

# Vault has ML-DSA only in its Enterprise edition.
if [[ $SERVER == signet ]]; then
	for set in 44 65 87; do
		vault write shop/keys/ml-dsa-$set type=ml-dsa parameter_set=$set >/dev/null
		signature=$(vault write -field=signature shop/sign/ml-dsa-$set input="$order")
		prints true vault write -field=valid shop/verify/ml-dsa-$set input="$order" signature="$signature"
		prints false vault write -field=valid shop/verify/ml-dsa-$set input="$alice" signature="$signature"
	done
fi
