// Package backup implements two file formats. A backup is a gzipped tar archive. It holds the
// encrypted state, the records a node needs to decrypt that state, and a checksum list sealed by
// the encryption barrier. A tombstones file is text that lists the items a restore must not bring
// back. The encryption barrier authenticates it too.
//
// The package holds no keys and decrypts nothing. It treats state and records as opaque bytes.
//
// A backup has a fixed set of files in a fixed order. If Reader accepts a whole backup, each file
// matches its checksum. Only a node with the barrier key can authenticate the checksums themselves.
//
// Start reading at Meta and TombstonesContent.
//
// kms/snapshot/DESIGN.md explains the trade-offs.
package backup
