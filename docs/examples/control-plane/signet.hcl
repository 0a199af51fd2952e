# For "signet apply", after sa.key was imported as kube-sa. See ../../operate/control-plane.md.

key "kube-secrets" {
  type        = "aes256-gcm96"
  description = "protects the Secrets of Kubernetes; trimming a version can lose them"
}

policy "signet-kube" {
  policy = <<-EOT
    path "transit/keys/kube-sa"         { capabilities = ["read"] }
    path "transit/sign/kube-sa"         { capabilities = ["update"] }
    path "transit/keys/kube-secrets"    { capabilities = ["read"] }
    path "transit/encrypt/kube-secrets" { capabilities = ["update"] }
    path "transit/decrypt/kube-secrets" { capabilities = ["update"] }
  EOT
}

application "signet-kube" {
  policies = ["signet-kube"]
}

role "signet-kube" {
  application = "signet-kube"
  token_ttl   = "1h"
}
