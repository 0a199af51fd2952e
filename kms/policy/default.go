package policy

// DefaultPolicy is the initial text of the built-in default policy, which lets a token inspect,
// renew and revoke itself, and use response wrapping. Operators can overwrite it. Initialization
// stores a copy, so a change to this text affects only new clusters.
const DefaultPolicy = `# Tokens get this policy by default. You can change it, but you can't delete it.

# Allow a token to look up its own details.
path "auth/token/lookup-self" {
  capabilities = ["read"]
}

# Allow a token to renew itself, up to its maximum TTL.
path "auth/token/renew-self" {
  capabilities = ["update"]
}

# Allow a token to revoke itself.
path "auth/token/revoke-self" {
  capabilities = ["update"]
}

# Allow a token to list its capabilities on a path.
path "sys/capabilities-self" {
  capabilities = ["update"]
}

# Allow a token to check which policy rule applies to its requests.
path "sys/policies/check" {
  capabilities = ["update"]
}

# Allow a token to wrap data in a single-use wrapping token.
path "sys/wrapping/wrap" {
  capabilities = ["update"]
}

# Allow a token to unwrap a response, given its wrapping token.
path "sys/wrapping/unwrap" {
  capabilities = ["update"]
}
`
