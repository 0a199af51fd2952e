// Package signedfile reads the signature files that people publish: OpenPGP signatures and cosign's bundles. It works
// out which bytes a signature covers, so that a command can compare them with the digest in a receipt. For other
// formats, it only supplies a name.
//
// It never verifies a signature, and doesn't contact a server.
//
// Invariant: a cleartext signature is accepted only if the file has no text outside its signed part. The console's
// proof/openpgp.js and proof/cosign.js follow the same rules.
//
// Start reading at [Parse] and [Identify].
package signedfile
