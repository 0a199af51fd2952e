// Package rootkey replaces the cluster's root key, and afterwards removes the data that the old
// shares open. It is the second half of a rekey; package ceremony collects the shares first.
//
// It never checks shares or policies, and never writes a root key to the raft log or to disk.
//
// Invariant: a rekey takes effect with one log entry, so at every log index exactly one set of
// shares is valid. The work after that entry is derived from the state and resumes after a crash.
//
// Start reading at [Service.Switch], then [Service.Run]. kms/sealing/DESIGN.md explains the
// trade-offs.
package rootkey
