variable "path" {
  default = "machines"
}

variable "max_lease_ttl" {
  default = "90000s"
}

resource "vault_auth_backend" "machines" {
  type        = "approle"
  path        = var.path
  description = "Logins for at most ${var.max_lease_ttl}"

  tune {
    max_lease_ttl      = var.max_lease_ttl
    listing_visibility = "unauth"
  }
}

data "vault_auth_backend" "machines" {
  path = vault_auth_backend.machines.path

  lifecycle {
    postcondition {
      condition     = self.type == "approle" && self.accessor == vault_auth_backend.machines.accessor
      error_message = "The data source describes another mount."
    }
  }
}

data "vault_auth_backends" "approle" {
  type       = "approle"
  depends_on = [vault_auth_backend.machines]

  lifecycle {
    postcondition {
      condition     = contains(self.paths, var.path)
      error_message = "The mount is not listed."
    }
  }
}
