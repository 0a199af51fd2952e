// Package state implements the cluster's replicated state machine: the State value, the commands
// that change it, snapshots, and restoring from a backup. The record types are in package stored,
// and the errors in package stateerr.
//
// It never reads a clock, generates randomness or does I/O. Time and random values arrive in
// commands, so every node that applies the same commands has the same state. It never sees a
// plaintext private key: key versions hold sealed bytes.
//
// The same commands produce the same bytes (State.Digest) on every node, and an unknown command
// stops the node instead of being skipped. A published State is immutable; Apply returns a new one
// that shares the unchanged parts.
//
// Start with Apply in apply.go, then the table of commands in command.go. Each command is defined,
// with all its behaviour, in a command_*.go file. Lookups are in state*.go.
package state
