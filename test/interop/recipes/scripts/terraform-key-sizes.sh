# Terraform: arguments that the provider sends only to a recent Vault. Source: key_size and parameter_set
# on the page of hashicorp/vault 5.9.0 on vault_transit_secret_backend_key.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

# Vault has ML-DSA only in its Enterprise edition.
[[ $SERVER != signet ]] || export TF_VAR_parameter_sets='["87"]'

tf_init key-sizes
tf_apply
prints 64 vault read -field=key_size keys/keys/hmac
[[ $SERVER != signet ]] || prints 87 vault read -field=parameter_set keys/keys/ml-dsa-87
terraform destroy -auto-approve
