// Package audit implements a node's append-only log of the operations it performed or refused. It
// owns the log directory and its segments, the record format (one JSON line per record), the group
// commit that lets concurrent requests share a write and an fdatasync, the keyed hashes that
// replace sensitive values, and the limits that stop a flood of refused requests from filling the
// disk.
//
// The package knows nothing about HTTP, raft, policies or keys, and does not decide which values
// are secret. Callers must pass anything an auditor should not read through [Log.Hash]. Auditing
// cannot be disabled.
//
// Invariant: [Log.Append] returns nil only after its records are in a segment, complete and in
// order (and on disk, with durability "sync"). A full or failing disk, or a file extended by
// another program, makes Append fail and is reported by [Log.Err] until it is fixed. Dropped
// records are always counted, and the count is recorded.
//
// Start reading at [Record], then journal.append in commit.go, which every request goes through.
// file.go writes the active segment and rotate.go rotates it. open.go handles startup and
// recover.go handles failures, including the hung disk that stall.go detects.
// archive.go maintains rotated segments. verify.go reads a whole log.
// [Reader] and [Log.Scan] read a log that is being written; both rest on walk.go.
package audit
