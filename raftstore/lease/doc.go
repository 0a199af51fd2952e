// Package lease decides when a node may serve and when a command is in force on all nodes. Holder
// runs on every serving node: it requests leases and keeps the current one. Grantor runs on the
// leader. It grants leases once a majority of voters has confirmed its term (a round of echoes),
// and records them (bookings). It also implements the revocation barrier: the wait until no lease
// allows serving from a state that lacks a given command. Commands that need this wait are called
// barrier-class.
//
// The package never reads a clock, sends, waits, generates randomness or locks. Callers pass in the
// local time as an Instant and send the messages that are returned. It knows nothing about raft,
// keys or the meaning of commands. Callers must guard Holder and Grantor with a lock; only Cell and
// the immutable Lease are safe for concurrent use.
//
// Invariant: once Barrier has reported a command as done, Lease.Valid fails on every node for any
// view of the state older than that command, provided that no clock runs more than 10% faster than
// another.
//
// Start with Lease, then Holder, then Grantor. DESIGN.md has the protocol, its assumptions, the
// safety proof and its limits. explore_test.go checks every order of events within fixed bounds.
package lease
