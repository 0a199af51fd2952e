// Package replica connects a node to the cluster. Replica is the read side: it publishes each
// version of the replicated state as an immutable View. A node may serve from a view only while it
// holds a serving lease, which the leader grants. Proposer is the write side: the leader gives each
// command a sequence number and commits it, and a follower forwards commands to the leader.
//
// This package never authenticates callers, checks policy or writes audit records; package node
// does. Higher packages attach through the hooks in hooks.go and through HandlePeer.
//
// It keeps three invariants. Commands enter the raft log in sequence order. A retried proposal
// takes effect once. A revocation or similar command reports success only when no node serves from
// an older state; this wait is called the revocation barrier.
//
// Start reading at View and Replica.LeasedView for reads, and at Proposer.Propose for writes.
package replica
