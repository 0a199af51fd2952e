// Package logfile defines the on-disk format of the raft log: a bbolt file written by
// hashicorp/raft-boltdb, with a checksum in every record.
//
// It does not decide how to react to damage or to a failed write; raftstore's logStore does. The
// checksums detect corruption but do not authenticate anything.
//
// Invariant: if a bit of the file has flipped, either Check fails or nothing that raft acts on
// has changed. Call Check before Open, because bbolt itself trusts damaged pages.
//
// Start with Check in checksum.go, then boltcheck.go, which validates bbolt's pages.
package logfile
