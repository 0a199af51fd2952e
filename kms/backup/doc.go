// Package backup implements two file formats. A backup is a gzipped tar archive that holds the
// encrypted state, the records a node needs to decrypt it, and a checksum list sealed by the
// barrier. A tombstones file lists, as text authenticated by the barrier, the items that a restore
// must not bring back.
//
// The package holds no keys and decrypts nothing. It treats state and records as opaque bytes.
//
// A backup has a fixed set of files in a fixed order. If Reader accepts a whole backup, each file
// matches the input to Write. Only a node with the barrier can authenticate the checksums.
//
// Start reading at Meta and TombstonesContent.
package backup
