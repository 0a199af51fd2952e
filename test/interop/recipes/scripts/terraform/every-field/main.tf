# Every resource that Signet supports. optional_override.tf adds the optional fields, and the recipe then removes that
# file. An optional field is here instead if the resource needs it, or if the provider never sends its removal.

variable "identities" {}
variable "issuer" {}
variable "server" {}

locals {
  ca         = file("${var.identities}/ca.pem")
  public_key = trimspace(file("public.pem"))
  jwt        = trimspace(file("${var.identities}/job.jwt"))
  signet     = var.server == "signet"
}

resource "vault_mount" "transit" {
  path = "keys"
  type = "transit"
}

resource "vault_mount" "empty" {
  path = "empty"
  type = "transit"
}

resource "vault_transit_secret_backend_key" "aes" {
  backend          = vault_mount.transit.path
  name             = "aes"
  deletion_allowed = true
}

resource "vault_transit_secret_backend_key" "derived" {
  backend               = vault_mount.transit.path
  name                  = "derived"
  deletion_allowed      = true
  derived               = true
  convergent_encryption = true
  context               = base64encode("tenant")
}

resource "vault_transit_secret_backend_key" "hmac" {
  backend          = vault_mount.transit.path
  name             = "hmac"
  deletion_allowed = true
  type             = "hmac"
  key_size         = 64
}

resource "vault_transit_secret_backend_key" "ml_dsa" {
  count            = local.signet ? 1 : 0 # only Vault Enterprise has this type
  backend          = vault_mount.transit.path
  name             = "ml-dsa"
  deletion_allowed = true
  type             = "ml-dsa"
  parameter_set    = "44"
}

resource "vault_policy" "web" {
  name   = "web"
  policy = "path \"keys/encrypt/aes\" { capabilities = [\"update\"] }"
}

resource "vault_auth_backend" "approle" {
  type = "approle"
  path = "machines"
}

resource "vault_approle_auth_backend_role" "web" {
  backend   = vault_auth_backend.approle.path
  role_name = "web"
}

# The provider would keep replacing a secret ID that inherits its limits from the role.
resource "vault_approle_auth_backend_role" "limited" {
  backend   = vault_auth_backend.approle.path
  role_name = "limited"
}

resource "vault_approle_auth_backend_role_secret_id" "web" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.web.role_name
}

resource "vault_approle_auth_backend_role_secret_id" "wrapped" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.web.role_name
}

resource "vault_approle_auth_backend_login" "web" {
  backend   = vault_auth_backend.approle.path
  role_id   = vault_approle_auth_backend_role.web.role_id
  secret_id = vault_approle_auth_backend_role_secret_id.web.secret_id
}

resource "vault_jwt_auth_backend" "oidc" {
  path                  = "people"
  type                  = "oidc"
  oidc_discovery_url    = var.issuer
  oidc_discovery_ca_pem = local.ca
}

resource "vault_jwt_auth_backend" "jwks" {
  path         = "jwks"
  bound_issuer = var.issuer
  jwks_url     = "${var.issuer}/keys"
  jwks_ca_pem  = local.ca
}

resource "vault_jwt_auth_backend" "pairs" {
  path         = "pairs"
  bound_issuer = local.signet ? var.issuer : null # Vault doesn't allow it with jwks_pairs
  jwks_pairs   = [{ jwks_url = "${var.issuer}/keys", jwks_ca_pem = local.ca }]
}

resource "vault_jwt_auth_backend" "keys" {
  path                   = "pasted"
  bound_issuer           = var.issuer
  jwt_validation_pubkeys = [local.public_key]
}

resource "vault_jwt_auth_backend_role" "people" {
  backend               = vault_jwt_auth_backend.oidc.path
  role_name             = "people"
  user_claim            = "sub"
  allowed_redirect_uris = ["http://localhost:8250/oidc/callback"]
  claim_mappings        = { email = "email", "/team/name" = "team" }
  oidc_scopes           = ["profile", "email"]
  max_age               = 600
}

resource "vault_auth_backend" "kubernetes" {
  type = "kubernetes"
}

resource "vault_kubernetes_auth_backend_config" "cluster" {
  backend              = vault_auth_backend.kubernetes.path
  kubernetes_host      = var.issuer
  kubernetes_ca_cert   = local.ca
  disable_local_ca_jwt = true
}

resource "vault_kubernetes_auth_backend_role" "web" {
  backend                          = vault_kubernetes_auth_backend_config.cluster.backend
  role_name                        = "web"
  bound_service_account_names      = ["web"]
  bound_service_account_namespaces = ["shop"]
  audience                         = "signet"
}

resource "vault_auth_backend" "cert" {
  type = "cert"
}

resource "vault_cert_auth_backend_role" "web" {
  backend                  = vault_auth_backend.cert.path
  name                     = "web"
  certificate              = local.ca
  ocsp_ca_certificates     = local.ca
  ocsp_servers_override    = ["http://127.0.0.1:1/a", "http://127.0.0.1:1/b"]
  ocsp_this_update_max_age = 3600
}

resource "vault_token_auth_backend_role" "web" {
  role_name = "web"
}

resource "vault_token_auth_backend_role" "short" {
  role_name = "short"
}

resource "vault_token" "web" {
  policies = [vault_policy.web.name]
}

resource "vault_token" "wrapped" {
  role_name = vault_token_auth_backend_role.web.role_name
  policies  = [vault_policy.web.name]
}

resource "vault_quota_rate_limit" "all" {
  name        = "all"
  rate        = 10000
  inheritable = true
}

resource "vault_quota_rate_limit" "keys" {
  name           = "keys"
  path           = "${vault_mount.transit.path}/"
  rate           = 1000.5
  block_interval = 5
}

resource "vault_quota_config" "all" {}

resource "vault_raft_autopilot" "cluster" {
  count = local.signet ? 1 : 0 # Vault's development server has no Raft

  cleanup_dead_servers = true
}
