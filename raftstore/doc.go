// Package raftstore keeps an ordered, durable, replicated log of opaque bytes and applies it to one
// state machine. It owns hashicorp/raft, the data directory (log file, snapshots, lock and
// permissions), the node's identity (id, incarnation and TLS key), the cluster port that carries
// raft traffic and peer requests, the member list (MemberList), and the leases that allow nodes to
// serve.
//
// It never looks inside an entry or a snapshot, and knows nothing about keys, tokens or policies.
// The cluster port accepts only nodes in the member list. If no port is configured, none is opened
// and the single voter uses an in-memory transport. The package never retries, reorders or merges
// writes, and never reports a write as failed when its outcome is unknown.
//
// Invariant: once a proposal has returned a result, its entry is on disk, survives any crash, and
// reaches the state machine exactly once per process run, always in the same order. Corrupt data is
// rejected when the directory is opened and never reaches the state machine.
//
// Start with Machine and Options, then Open in store.go and Enqueue in proposal.go. For clusters
// read memberlist.go, port.go, leases.go and clocks.go. Package lease has the lease protocol,
// internal/logfile has the log's file format and integrity checks, and DESIGN.md explains the decisions.
package raftstore
