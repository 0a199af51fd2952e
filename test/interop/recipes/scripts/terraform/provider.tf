terraform {
  required_providers {
    vault = {
      source = "hashicorp/vault"
    }
  }
}

# The address and the token come from VAULT_ADDR and VAULT_TOKEN.
provider "vault" {}
