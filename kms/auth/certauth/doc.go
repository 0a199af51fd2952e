// Package certauth is the auth method cert. Its credential is the client certificate of a TLS connection,
// and a role either trusts CAs or pins one certificate.
//
// It never asks another server: CRLs are written to it, and OCSP is refused. It does not prove that the
// client holds the key; the handshake has done that, here or at a listed proxy.
//
// A certificate logs in or renews only if the role trusts it now, no CRL of the mount lists it or its
// chain, and it meets every constraint of the role.
//
// Start reading at [Service.Login], then trust.go and constraints.go.
package certauth
