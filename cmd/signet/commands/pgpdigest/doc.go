// Package pgpdigest computes the digest that an OpenPGP signature signs. "signet pgp" uses it to sign, and
// "signet approval approve --file" uses it to compare a request with a file.
//
// It never contacts a server.
//
// The digest covers a header in addition to the file, so a request for approval describes that header in a label at the
// end of its reason. Approvers don't have to trust the label. It can describe only a data signature with a fixed set of
// fields, so a false label can't make their file match the digest of another file or of a key certification.
//
// Start reading at header.go.
package pgpdigest
