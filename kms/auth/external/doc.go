// Package external holds what the auth methods jwt, oidc, kubernetes and cert share. Each accepts an
// identity that somebody else vouches for.
//
// It stores their roles and settings, and turns one function of a method, its [Verify], into both a
// login and an explanation, so that the two cannot disagree. It verifies no credential itself.
//
// A login yields a token only if the role and the mount's settings are still those under which the
// credential was verified. A refusal tells the client what Vault tells, and only the audit log the rule
// that failed.
//
// Start reading at [Method.Login].
package external
