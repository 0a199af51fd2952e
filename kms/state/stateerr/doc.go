// Package stateerr defines the errors of the replicated state machine. A Refusal rejects one
// command, identically on every node. A Corruption stops the node.
//
// The package does not map errors to HTTP statuses. Start with refusal.go.
package stateerr
