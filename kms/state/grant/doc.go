// Package grant holds OAuth clients, the grants that users gave them, and each grant's families of
// refresh tokens. It is part of the replicated state, and has no I/O, clock or randomness.
//
// It never stores a token or a family ID, only a hash of the ID and the current generation.
//
// Its invariants are that a generation has exactly one successor, and that a family that has ended
// never comes back.
//
// Start reading at [Issuer.Turn]. kms/oauth/DESIGN.md explains the trade-offs.
package grant
