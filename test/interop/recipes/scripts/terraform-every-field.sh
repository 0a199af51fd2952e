# Terraform: every supported resource is applied with every optional field, and then without. Each time, the next
# plan must be empty. Source: the schema of hashicorp/vault 5.9.0. See vault-agent.sh for the variables.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

# unset_fields prints the fields in the provider's schema that no resource in the configuration sets. It leaves out
# IDs, the fields for Vault Enterprise and plugins, and the write-only twins of secrets, which make the same requests.
unset_fields() {
	terraform providers schema -json >schema.json
	terraform show -json plan | jq -r --slurpfile schema schema.json '
		.configuration.root_module.resources | group_by(.type)[] | .[0].type as $type | map(.expressions // {} | keys[]) as $set
		| $schema[0].provider_schemas[].resource_schemas[$type].block.attributes | map_values(select(.optional)) | keys - $set
		| .[] | select(test("^(id|namespace|identity_token_key|plugin_version)$|^(managed|hybrid)_key_|_wo(_version)?$") | not)
		| "\($type).\(.)"'
}

export TF_VAR_identities=$IDENTITIES TF_VAR_issuer=$ISSUER TF_VAR_server=$SERVER
openssl x509 -in "$IDENTITIES/ca.pem" -noout -pubkey >public.pem
tf_init every-field
terraform plan -out=plan >/dev/null
prints '' unset_fields
terraform apply plan
tf_settled

rm optional_override.tf
tf_apply
prints '[[],[],0]' json '.data | [.token_policies, .token_bound_cidrs, .token_ttl]' vault read auth/machines/role/web
terraform destroy -auto-approve
