// Package issuers tests JWT issuers on real daemons: profiles, key rotation, revocation, and OAuth grants. It
// has only tests.
package issuers
