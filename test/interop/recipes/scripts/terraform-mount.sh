# Terraform: a transit mount is created, tuned, moved, imported and destroyed. Source: the page of
# hashicorp/vault 5.9.0 on vault_mount.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

tf_init mount
tf_apply
vault write -f transit-example/keys/orders >/dev/null
ciphertext=$(vault write -field=ciphertext transit-example/encrypt/orders plaintext="$(b64 order)")

tf_apply -var tuned=true
prints 7200 vault read -field=max_lease_ttl sys/mounts/transit-example/tune

moved=(-var tuned=true -var path=teams/payments)
tf_apply "${moved[@]}"
prints "$(b64 order)" vault write -field=plaintext teams/payments/decrypt/orders ciphertext="$ciphertext"

tf_reimport vault_mount.example teams/payments "${moved[@]}"
tf_settled "${moved[@]}"

# The provider notices a mount that was removed behind its back, and creates an empty one.
vault secrets disable teams/payments
tf_apply "${moved[@]}"
refused 'Code: 400' vault write teams/payments/decrypt/orders ciphertext="$ciphertext"

terraform destroy -auto-approve "${moved[@]}"
prints false json 'has("teams/payments/")' vault secrets list
