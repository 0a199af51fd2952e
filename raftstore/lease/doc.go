// Package lease decides when a node may serve requests, and when a command has taken effect on all
// nodes. Holder runs on every serving node: it requests leases and keeps the current one. Grantor
// runs on the leader and grants leases once a majority of voters has confirmed the leader's term. A
// voter's confirmation is called an echo. The Grantor's record of a lease is called a booking.
//
// Grantor also implements the revocation barrier. For a given command, this is the wait until no
// node can serve from a state older than that command. Commands that need this wait are called
// barrier-class.
//
// The package has no clock, I/O, waiting, randomness or locks. Callers pass in the local time as an
// Instant and send the messages that are returned. The package knows nothing about raft, keys or
// the meaning of commands. Callers must guard Holder and Grantor with a lock; only Cell and the
// immutable Lease are safe for concurrent use.
//
// Invariant: once Barrier has reported a command as done, any state that a node loads includes the
// command or is rejected by Lease.Valid. A state that was loaded earlier has no such guarantee. This
// assumes that no clock runs more than 10% faster than another.
//
// Start with Lease, then Holder, then Grantor. DESIGN.md has the protocol, its assumptions, the
// safety proof and its limits. explore_test.go checks every order of events within fixed bounds.
package lease
