variable "identities" {}
variable "issuer" {}
variable "cluster" {}

variable "ref" {
  default = "refs/heads/*"
}

resource "vault_jwt_auth_backend" "ci" {
  path                  = "ci"
  oidc_discovery_url    = var.issuer
  oidc_discovery_ca_pem = file("${var.identities}/ca.pem")
  bound_issuer          = var.issuer
}

resource "vault_jwt_auth_backend_role" "release" {
  backend           = vault_jwt_auth_backend.ci.path
  role_name         = "release"
  role_type         = "jwt"
  user_claim        = "repository"
  bound_audiences   = ["signet"]
  bound_claims_type = "glob"
  bound_claims      = { repository = "acme/shop,acme/site", ref = var.ref }
  claim_mappings    = { ref = "ref" }
  token_policies    = ["release"]
  token_ttl         = 600
}

resource "vault_auth_backend" "kubernetes" {
  type = "kubernetes"
}

resource "vault_kubernetes_auth_backend_config" "cluster" {
  backend              = vault_auth_backend.kubernetes.path
  kubernetes_host      = var.cluster
  kubernetes_ca_cert   = file("${var.identities}/cluster.pem")
  token_reviewer_jwt   = file("${var.identities}/reviewer.jwt")
  disable_local_ca_jwt = true
}

resource "vault_kubernetes_auth_backend_role" "web" {
  backend                          = vault_kubernetes_auth_backend_config.cluster.backend
  role_name                        = "web"
  bound_service_account_names      = ["web"]
  bound_service_account_namespaces = ["shop"]
  audience                         = "signet"
  token_policies                   = ["web"]
}

resource "vault_auth_backend" "cert" {
  type = "cert"
}

resource "vault_cert_auth_backend_role" "web" {
  backend              = vault_auth_backend.cert.path
  name                 = "web"
  certificate          = file("${var.identities}/ca.pem")
  allowed_common_names = ["*.shop.example"]
  token_policies       = ["web"]
}
