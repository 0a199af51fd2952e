# Terraform: the methods jwt, kubernetes and cert with a role each. Source: the pages of hashicorp/vault
# 5.9.0 on their resources. See vault-agent.sh for the variables.
# shellcheck shell=bash source=lib.sh
. "$(dirname -- "$0")/lib.sh"

export TF_VAR_identities=$IDENTITIES TF_VAR_issuer=$ISSUER TF_VAR_cluster=$CLUSTER
tf_init logins
tf_apply
prints refs/heads/main json .auth.metadata.ref vault write auth/ci/login role=release jwt=@"$IDENTITIES/job.jwt"
prints web json .auth.metadata.service_account_name vault write auth/kubernetes/login role=web jwt=@"$IDENTITIES/pod.jwt"
prints web.shop.example json .auth.metadata.common_name vault write -f -client-cert="$IDENTITIES/web.pem" -client-key="$IDENTITIES/web.key" auth/cert/login

tf_apply -var ref='refs/tags/*'
refused 'error validating claims' vault write auth/ci/login role=release jwt=@"$IDENTITIES/job.jwt"
terraform destroy -auto-approve
prints false json 'has("ci/")' vault auth list
