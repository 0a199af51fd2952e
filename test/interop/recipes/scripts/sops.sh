# SOPS. Source: "Encrypting using Hashicorp Vault" in its README at 3.12.1, the last release with the
# manual in that file. Decryption, key rotation and a narrow token are additions.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

shows '^Sealed +false' vault status
vault secrets enable -path=sops transit
vault write sops/keys/firstkey type=rsa-4096 >/dev/null
vault write sops/keys/secondkey type=rsa-2048 >/dev/null
vault write sops/keys/thirdkey type=chacha20-poly1305 >/dev/null

secret='password: correct horse'
mkdir prod
tee vault_example.yml prod/raw.dev.yaml prod/raw.prod.yaml <<<"$secret" >/dev/null
sops encrypt --hc-vault-transit "$VAULT_ADDR/v1/sops/keys/firstkey" vault_example.yml >first.yaml

cat >.sops.yaml <<END
creation_rules:
  - path_regex: \.dev\.yaml$
    hc_vault_transit_uri: "$VAULT_ADDR/v1/sops/keys/secondkey"
  - path_regex: \.prod\.yaml$
    hc_vault_transit_uri: "$VAULT_ADDR/v1/sops/keys/thirdkey"
END
# The README's last line fails in SOPS itself: --verbose must precede the subcommand, and its file
# prod/raw.yaml matches neither rule.
sops --verbose encrypt prod/raw.dev.yaml >second.yaml
sops --verbose encrypt prod/raw.prod.yaml >third.yaml

for name in first second third; do
	shows "key_name: ${name}key" cat $name.yaml
	shows '^password: ENC\[' cat $name.yaml
	vault write -f sops/keys/${name}key/rotate >/dev/null
	prints "$secret" sops decrypt $name.yaml
	sops rotate --in-place $name.yaml
	shows 'enc: vault:v2:' cat $name.yaml
	prints "$secret" sops decrypt $name.yaml
done

vault policy write deploy - <<<'path "sops/decrypt/thirdkey" { capabilities = ["update"] }'
token=$(vault token create -policy=deploy -field=token)
prints "$secret" as "$token" sops decrypt third.yaml
refused 'Code: 403' as "$token" sops decrypt second.yaml
