// Package seal implements the seal record, unseal shares and unsealing. It creates a cluster's root
// key and barrier key store, and splits the root secret into n shares. Any k of them yield an
// Opened, which provides the Barrier and rotates its keys. For auto-unseal, a Wrapper also encrypts
// the root key, and the record stores the result.
//
// The package never stores, sends or logs anything, and does not know who submits a share. Raft,
// HTTP, policy and audit are left to callers. The root key lives only in Opened, until Wipe, and is
// disclosed only to the Wrappers passed to Wrap.
//
// Invariant: a share counts toward the threshold only if it is verified to belong to this cluster
// and generation and was not already submitted. Any other input is rejected immediately with a
// specific error and changes nothing. Valid shares open only the record they were issued for and
// its successors. An altered record does not open, because its fields are the associated data of
// the encrypted key store.
//
// Start reading at Create, then Unsealing.Submit, Record.verify and Opened.NextKeyVersion. For
// auto-unseal, see Opened.Wrap and Record.Unwrap.
package seal
