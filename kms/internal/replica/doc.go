// Package replica connects a node to the cluster. Replica is the read side: it publishes each state
// as an immutable View and checks the lease to serve from it. Proposer is the write side: it
// numbers and commits commands on the leader, and forwards them on a follower.
//
// It never authenticates callers, checks policy or writes audit records; package node does. Higher
// packages attach through the hooks in hooks.go and through HandlePeer.
//
// Invariants: commands enter the log in sequence order; a retried proposal takes effect once; and a
// barrier-class command, such as a revocation, succeeds only when no node serves from an older
// state.
//
// Start reading at View and Replica.LeasedView for reads, and at Proposer.Propose for writes.
package replica
