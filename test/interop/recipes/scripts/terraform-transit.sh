# Terraform: transit keys, their data sources and a policy. Source: the pages of hashicorp/vault 5.9.0
# on vault_transit_secret_backend_key, vault_policy and vault_transit_{encrypt,decrypt,sign,verify}.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

tf_init transit
tf_apply
prints 86400 vault read -field=auto_rotate_period transit/keys/ed25519

tf_reimport vault_mount.transit transit
tf_reimport vault_transit_secret_backend_key.plain transit/keys/my_key
tf_reimport vault_policy.team dev-team
tf_settled

# The example's key forbids its own deletion, so destroy works only after a change.
tf_apply -var deletion_allowed=true
terraform destroy -auto-approve -var deletion_allowed=true
# On Signet an empty transit/ takes the place of the disabled one.
refused 'No value found' vault list transit/keys
refused 'No policy named' vault policy read dev-team

# The same names are free again.
tf_apply
