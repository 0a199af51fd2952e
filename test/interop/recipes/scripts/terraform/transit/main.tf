variable "deletion_allowed" {
  default = false
}

resource "vault_mount" "transit" {
  path                      = "transit"
  type                      = "transit"
  description               = "Keys of the shop"
  default_lease_ttl_seconds = 3600
  max_lease_ttl_seconds     = 86400
}

resource "vault_transit_secret_backend_key" "plain" {
  backend          = vault_mount.transit.path
  name             = "my_key"
  deletion_allowed = var.deletion_allowed
}

resource "vault_transit_secret_backend_key" "derived" {
  backend               = vault_mount.transit.path
  name                  = "derived_key"
  derived               = true
  convergent_encryption = true
  context               = base64encode("tenant")
  deletion_allowed      = true
}

resource "vault_transit_secret_backend_key" "signing" {
  for_each           = toset(["ed25519", "ecdsa-p256", "rsa-2048"])
  backend            = vault_mount.transit.path
  name               = each.key
  type               = each.key
  auto_rotate_period = 86400
  deletion_allowed   = true
}

resource "vault_policy" "team" {
  name   = "dev-team"
  policy = <<-END
    path "secret/my_app" {
      capabilities = ["update"]
    }
  END
}

data "vault_transit_encrypt" "plain" {
  backend   = vault_mount.transit.path
  key       = vault_transit_secret_backend_key.plain.name
  plaintext = "an order"
}

data "vault_transit_decrypt" "plain" {
  backend    = vault_mount.transit.path
  key        = vault_transit_secret_backend_key.plain.name
  ciphertext = data.vault_transit_encrypt.plain.ciphertext

  lifecycle {
    postcondition {
      condition     = self.plaintext == "an order"
      error_message = "The plaintext differs."
    }
  }
}

data "vault_transit_encrypt" "convergent" {
  backend   = vault_mount.transit.path
  key       = vault_transit_secret_backend_key.derived.name
  context   = "tenant"
  plaintext = "an order"
}

# A convergent ciphertext is the same on every run, or the second plan would not be empty.
output "convergent" {
  value     = data.vault_transit_encrypt.convergent.ciphertext
  sensitive = true
}

data "vault_transit_sign" "order" {
  for_each = vault_transit_secret_backend_key.signing
  path     = vault_mount.transit.path
  name     = each.value.name
  input    = base64encode("an order")
}

data "vault_transit_verify" "order" {
  for_each  = vault_transit_secret_backend_key.signing
  path      = vault_mount.transit.path
  name      = each.value.name
  input     = base64encode("an order")
  signature = data.vault_transit_sign.order[each.key].signature

  lifecycle {
    postcondition {
      condition     = self.valid
      error_message = "The signature is not valid."
    }
  }
}
