# Terraform merges this file into main.tf. A setting that Signet rejects has the one value that Signet accepts.

resource "vault_mount" "transit" {
  allowed_managed_keys         = ["hsm"]
  allowed_response_headers     = ["X-Response"]
  audit_non_hmac_request_keys  = ["name"]
  audit_non_hmac_response_keys = ["error"]
  default_lease_ttl_seconds    = 600
  delegated_auth_accessors     = [vault_auth_backend.cert.accessor]
  description                  = "Keys of the shop"
  listing_visibility           = "unauth"
  max_lease_ttl_seconds        = 7200
  options                      = local.signet ? { team = "shop" } : null # Vault would keep them later
  passthrough_request_headers  = ["X-Request"]
}

# Removing these fields replaces the mount.
resource "vault_mount" "empty" {
  external_entropy_access = true
  force_no_cache          = true
  local                   = true
  seal_wrap               = true
}

resource "vault_transit_secret_backend_key" "aes" {
  allow_plaintext_backup = false
  auto_rotate_period     = 86400
  exportable             = false
  min_decryption_version = 1
  min_encryption_version = 0 # the provider misspells this field when it creates a key
}

resource "vault_auth_backend" "approle" {
  description     = "Machines"
  disable_remount = true
  local           = false

  tune {
    allowed_response_headers     = ["X-Response"]
    audit_non_hmac_request_keys  = ["role"]
    audit_non_hmac_response_keys = ["error"]
    default_lease_ttl            = "30m"
    listing_visibility           = "unauth"
    max_lease_ttl                = "24h"
    passthrough_request_headers  = ["X-Request"]
    token_type                   = "service"
  }
}

resource "vault_approle_auth_backend_role" "web" {
  bind_secret_id        = true
  local_secret_ids      = false
  role_id               = "web-role-id"
  secret_id_bound_cidrs = ["127.0.0.0/8", "::1/128"]

  alias_metadata          = { team = "shop" }
  token_bound_cidrs       = ["127.0.0.1/32", "10.1.2.3/8"]
  token_explicit_max_ttl  = 7200
  token_max_ttl           = 3600
  token_no_default_policy = true
  token_num_uses          = 50
  token_period            = 900
  token_policies          = ["web", "Reports"]
  token_ttl               = 600
  token_type              = "service"
}

resource "vault_approle_auth_backend_role" "limited" {
  secret_id_num_uses = 20
  secret_id_ttl      = 3600
}

resource "vault_approle_auth_backend_role_secret_id" "web" {
  cidr_list         = ["127.0.0.1/32"]
  metadata          = jsonencode({ host = "web-1" })
  secret_id         = "a-secret-id-for-this-recipe"
  token_bound_cidrs = ["127.0.0.1/32"]
  ttl               = 1800
}

resource "vault_approle_auth_backend_role_secret_id" "wrapped" {
  num_uses              = 10
  with_wrapped_accessor = true
  wrapping_ttl          = "30m"
}

resource "vault_jwt_auth_backend" "oidc" {
  bound_issuer        = var.issuer
  default_role        = "people"
  description         = "People"
  disable_remount     = true
  jwt_supported_algs  = ["RS256", "ES256"]
  local               = false
  namespace_in_state  = false
  oidc_client_id      = "signet"
  oidc_client_secret  = "a-client-secret"
  oidc_response_mode  = "query"
  oidc_response_types = ["code"]
  provider_config     = {}

  tune {
    allowed_response_headers     = ["X-Response"]
    audit_non_hmac_request_keys  = ["role"]
    audit_non_hmac_response_keys = ["error"]
    default_lease_ttl            = "30m"
    listing_visibility           = "unauth"
    max_lease_ttl                = "24h"
    passthrough_request_headers  = ["X-Request"]
    token_type                   = "service"
  }
}

resource "vault_jwt_auth_backend" "jwks" {
  local = true
}

resource "vault_jwt_auth_backend_role" "people" {
  bound_audiences              = ["signet", "other"]
  bound_claims                 = { groups = "dev,ops", email = "*@shop.example" }
  bound_claims_type            = "glob"
  bound_subject                = "someone"
  clock_skew_leeway            = -1
  disable_bound_claims_parsing = false
  expiration_leeway            = 30
  groups_claim                 = "groups"
  not_before_leeway            = 30
  role_type                    = "oidc"
  user_claim                   = "/sub"
  user_claim_json_pointer      = true
  verbose_oidc_logging         = false

  alias_metadata          = { team = "shop" }
  token_bound_cidrs       = ["127.0.0.1/32", "10.1.2.3/8"]
  token_explicit_max_ttl  = 7200
  token_max_ttl           = 3600
  token_no_default_policy = true
  token_num_uses          = 50
  token_period            = 900
  token_policies          = ["web", "Reports"]
  token_ttl               = 600
  token_type              = "service"
}

resource "vault_kubernetes_auth_backend_config" "cluster" {
  disable_iss_validation            = false
  issuer                            = var.issuer
  pem_keys                          = [local.public_key]
  token_reviewer_jwt                = local.jwt
  use_annotations_as_alias_metadata = false
}

resource "vault_kubernetes_auth_backend_role" "web" {
  alias_name_source                        = "serviceaccount_name"
  bound_service_account_namespace_selector = jsonencode({ matchLabels = { team = "shop" } })

  alias_metadata          = { team = "shop" }
  token_bound_cidrs       = ["127.0.0.1/32", "10.1.2.3/8"]
  token_explicit_max_ttl  = 7200
  token_max_ttl           = 3600
  token_no_default_policy = true
  token_num_uses          = 50
  token_period            = 900
  token_policies          = ["web", "Reports"]
  token_ttl               = 600
  token_type              = "service"
}

resource "vault_cert_auth_backend_role" "web" {
  allowed_common_names         = ["*.shop.example"]
  allowed_dns_sans             = ["web.shop.example"]
  allowed_email_sans           = ["web@shop.example"]
  allowed_names                = ["web.*"]
  allowed_organizational_units = ["Sales, Europe"]
  allowed_uri_sans             = ["spiffe://shop.example/*"]
  display_name                 = "Web"
  ocsp_enabled                 = false
  ocsp_fail_open               = true
  ocsp_max_retries             = 2
  ocsp_query_all_servers       = true
  required_extensions          = ["1.2.3.4:*"]

  alias_metadata          = { team = "shop" }
  token_bound_cidrs       = ["127.0.0.1/32", "10.1.2.3/8"]
  token_explicit_max_ttl  = 7200
  token_max_ttl           = 3600
  token_no_default_policy = true
  token_num_uses          = 50
  token_period            = 900
  token_policies          = ["web", "Reports"]
  token_ttl               = 600
  token_type              = "service"
}

resource "vault_token_auth_backend_role" "web" {
  allowed_entity_aliases   = []
  allowed_policies         = ["web", "reports"]
  allowed_policies_glob    = ["team-*"]
  disallowed_policies      = ["admin"]
  disallowed_policies_glob = ["admin-*"]
  orphan                   = true
  path_suffix              = "first"
  renewable                = false

  alias_metadata          = local.signet ? { team = "shop" } : null # Vault drops it
  token_bound_cidrs       = ["127.0.0.1/32", "10.1.2.3/8"]
  token_explicit_max_ttl  = 7200
  token_max_ttl           = 0
  token_no_default_policy = true
  token_num_uses          = 50
  token_period            = 900
  token_policies          = []
  token_type              = "service"
}

resource "vault_token_auth_backend_role" "short" {
  token_ttl = local.signet ? 600 : null # Vault drops it
}

resource "vault_token" "web" {
  display_name      = "web"
  explicit_max_ttl  = "2h"
  metadata          = { team = "shop" }
  no_default_policy = true
  no_parent         = true
  num_uses          = 50
  period            = "1h"
  renew_increment   = 600
  renew_min_lease   = 60
  renewable         = true
  ttl               = "1h"
}

resource "vault_token" "wrapped" {
  wrapping_ttl = "30m"
}

resource "vault_quota_rate_limit" "all" {
  group_by       = local.signet ? "ip" : null # only Vault Enterprise has it
  interval       = 2
  role           = ""
  secondary_rate = 0
}

resource "vault_quota_config" "all" {
  absolute_rate_limit_exempt_paths   = []
  enable_rate_limit_audit_logging    = false
  enable_rate_limit_response_headers = false
  rate_limit_exempt_paths            = []
}

resource "vault_raft_autopilot" "cluster" {
  dead_server_last_contact_threshold = "1h0m0s"
  disable_upgrade_migration          = false
  last_contact_threshold             = "20s"
  max_trailing_logs                  = 500
  min_quorum                         = 5
  server_stabilization_time          = "30s"
}
