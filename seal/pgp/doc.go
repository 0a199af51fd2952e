// Package pgp encrypts shares and root tokens to OpenPGP public keys (RFC 9580), so that the person
// who runs a ceremony does not see the other holders' secrets. It also checks the OpenPGP certificates
// that are stored with signing keys (certificate.go).
//
// It never decrypts, parses no private key and contacts no key server.
//
// Parse tests each key with a trial encryption, so an unusable key is refused before a ceremony
// starts. Start reading there.
package pgp
