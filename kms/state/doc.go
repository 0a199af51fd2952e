// Package state implements the cluster's replicated state machine: the State value, Apply, the kinds
// and feature levels of commands, the order of a snapshot, and the commands and restores that span
// subjects. Each subject has a package below this one; DESIGN.md lists them.
//
// It never reads a clock, generates randomness or does I/O. Time and random values arrive in
// commands, so every node that applies the same commands has the same state. It never sees a
// plaintext private key: key versions hold sealed bytes.
//
// The same commands produce the same bytes (State.Digest) on every node, and an unknown command
// stops the node instead of being skipped. A published State is immutable; Apply returns a new one
// that shares the unchanged parts.
//
// Start with Apply in apply.go, then the table of commands in command.go. Most commands and
// lookups are in clusterstate, keystate, issuerstate and authstate, whose tables State embeds.
package state
