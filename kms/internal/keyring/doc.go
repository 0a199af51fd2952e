// Package keyring generates, decrypts and uses transit and issuer keys. It is the only package that
// holds them in plaintext, and the only one that asks a device, such as an HSM, to sign.
//
// It never returns, prints, compares or marshals a private key. It does not authorize requests:
// every operation requires a pass (see package pass) as proof that the request was already
// authorized. It does not count encryptions, track which versions are in use, or store anything.
//
// Invariant: a private key works only as the version it was created for. The encrypted key is bound
// to its mount, name and version number, and is used only if it matches the type and public key in
// the version's record. No operation starts after Keyring.Seal.
//
// Start reading at Keyring.Open, then Use.Sign, then openSecret. For keys in a device, read
// Keyring.Adopt and Use.signInDevice. The key types are declared in key_type.go.
package keyring
