// Package ceremony runs the two operations that a threshold of share holders authorizes: creating a
// root token, and replacing the shares (a rekey).
//
// It keeps no submitted share, only the share's number. A ceremony lives in one node's memory and
// changes nothing in the cluster before its last step.
//
// Invariant: a share counts only for the ceremony whose nonce came with it, and only once its audit
// record is durable.
//
// Start reading at [Service.SubmitRootShare], then [Service.SubmitOldShare]. "Ceremonies" in
// kms/sealing/DESIGN.md explains the trade-offs.
package ceremony
