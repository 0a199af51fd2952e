// Package auditproof reads and checks what proves a Signet audit log: checkpoints
// (c2sp.org/tlog-checkpoint), the trust file with the logs' public keys (c2sp.org/tlog-policy),
// receipts (c2sp.org/tlog-proof), and the signed statement that describes a tree.
//
// It needs no server, and holds no private key.
//
// Invariant: nothing that a function returns comes from bytes that no trusted key has signed, or that
// no proof ties to signed ones. The exception is [ParseCheckpoints], which reads the caller's own file.
//
// Start reading at [Trust.OpenReceipt].
package auditproof
