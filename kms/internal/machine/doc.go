// Package machine is the raft state machine: it decrypts log entries, applies them to the state,
// and reads and writes raft snapshots. It also tracks the two records that must be readable while
// sealed, the seal record and the membership.
//
// It never checks policy or proposes commands. The meaning of each command is defined in kms/state.
//
// Invariant: a machine that buffers entries while sealed and applies them at unseal reaches the
// same state as one that was unsealed throughout. An entry that cannot be decrypted or decoded
// stops the node.
//
// Start reading at Machine, then ApplyBatch and Unseal.
package machine
