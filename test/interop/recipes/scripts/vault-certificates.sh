# The vault command: a certificate request and its certificate, and the import of a key or a public key.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

vault secrets enable -path=pki-keys transit
vault write pki-keys/keys/web type=ecdsa-p256 >/dev/null
new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)

# The template gives the subject. Its own key plays no part.
openssl req -new "${new_key[@]}" -keyout template.key -subj /CN=web.example -out template.csr
vault write -field=csr pki-keys/keys/web/csr csr=@template.csr >web.csr
shows 'CN ?= ?web.example' openssl req -in web.csr -verify -noout -subject

openssl req -x509 "${new_key[@]}" -keyout ca.key -subj /CN=ca.example -out ca.pem
openssl x509 -req -in web.csr -CA ca.pem -CAkey ca.key -set_serial 1 -days 1 -out web.pem
cat web.pem ca.pem >chain.pem
refused 'Code: [45]00' vault write pki-keys/keys/web/set-certificate certificate_chain=@ca.pem
vault write pki-keys/keys/web/set-certificate certificate_chain=@chain.pem >/dev/null
prints "$(cat chain.pem)" json '.data.keys["1"].certificate_chain' vault read pki-keys/keys/web

openssl pkey -in ca.key -pubout -out ca.pub
vault write pki-keys/keys/public/import type=ecdsa-p256 public_key=@ca.pub
signature=$(printf order | openssl dgst -sha256 -sign ca.key | openssl base64 -A)
prints true vault write -field=valid pki-keys/verify/public input="$(b64 order)" signature="vault:v1:$signature"
refused 'Code: [45]00' vault write pki-keys/sign/public input="$(b64 order)"

openssl pkcs8 -topk8 -nocrypt -in ca.key -outform DER | openssl base64 -A >ca.b64
vault transit import pki-keys/keys/private @ca.b64 type=ecdsa-p256
signature=$(vault write -field=signature pki-keys/sign/private input="$(b64 order)")
prints true vault write -field=valid pki-keys/verify/public input="$(b64 order)" signature="$signature"
