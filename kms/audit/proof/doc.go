// Package proof has the operations that prove the audit logs: listing their trees, verifying them on
// all nodes, consistency proofs, receipts, and acknowledging findings. It also gives the requester of an
// approval the receipts of its own signatures; see [Service.ApprovalReceipts].
//
// It grows no tree and compares no file itself: package checkpoint does that on each node.
//
// Invariant: a log whose node does not answer is still listed, with the checkpoint and the findings that
// the cluster holds. Silence never passes for a good verdict.
//
// Start reading at [Service.Logs].
package proof
