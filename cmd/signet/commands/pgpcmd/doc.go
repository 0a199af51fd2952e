// Package pgpcmd implements "signet pgp" and signet-gpg, which make OpenPGP signatures with transit keys.
//
// It hashes data locally and sends only the digest. It doesn't verify data signatures, encrypt, or contact key servers.
//
// It signs only with a version whose certificate is stored on the server and has neither expired nor been revoked.
//
// Start reading at sign.go. go-crypto parses and armors packets, but packets.go builds the signatures, because the
// library can't use an external Ed25519 key and discards the errors of an external RSA key. A signature
// comes from the agent or the command's own login (agent.go), or follows an approval (ask.go).
package pgpcmd
