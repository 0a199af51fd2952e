variable "path" {
  default = "transit-example"
}

variable "tuned" {
  default = false
}

resource "vault_mount" "example" {
  path                      = var.path
  type                      = "transit"
  description               = var.tuned ? "Keys of the payments team" : "Keys of a team"
  default_lease_ttl_seconds = var.tuned ? 600 : null
  max_lease_ttl_seconds     = var.tuned ? 7200 : null

  options = {
    convergent_encryption = false
  }
}
