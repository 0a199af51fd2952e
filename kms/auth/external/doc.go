// Package external contains what the jwt, oidc, kubernetes, and cert auth methods share. Each of them accepts an
// identity that another system vouches for. The package stores their roles and settings, and handles their logins and
// login explanations.
//
// It doesn't verify credentials. Each method supplies a [Verify] function for that, which reports the result of each
// rule to an [Attempt].
//
// A login gets a token only if the role and the mount's settings haven't changed since its credential was verified.
// When a login fails, the client gets Vault's error message, and only the audit log shows which rule failed.
//
// Start reading at [Method.Login], and then read rules.go for the rules that apply to every method. The section
// "External methods" in ../DESIGN.md explains the trade-offs.
package external
