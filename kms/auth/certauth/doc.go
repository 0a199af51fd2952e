// Package certauth implements the cert auth method. Its credential is the client certificate of a TLS connection, and a
// role either trusts CAs or pins one certificate.
//
// It never contacts another server: operators upload CRLs, and OCSP isn't supported. It also doesn't check that the
// client has the private key, because the TLS handshake has done that, at this node or at a trusted proxy.
//
// A certificate can log in or renew a token only if the role currently trusts it, none of the mount's CRLs lists it or
// its chain, and it meets all of the role's constraints.
//
// Start reading at [Service.Login], and then read trust.go, constraints.go, and renewal.go.
package certauth
