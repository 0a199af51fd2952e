variable "parameter_sets" {
  type    = set(string)
  default = []
}

resource "vault_mount" "keys" {
  path = "keys"
  type = "transit"
}

resource "vault_transit_secret_backend_key" "hmac" {
  backend          = vault_mount.keys.path
  name             = "hmac"
  type             = "hmac"
  key_size         = 64
  deletion_allowed = true
}

resource "vault_transit_secret_backend_key" "ml_dsa" {
  for_each         = var.parameter_sets
  backend          = vault_mount.keys.path
  name             = "ml-dsa-${each.key}"
  type             = "ml-dsa"
  parameter_set    = each.key
  deletion_allowed = true
}
