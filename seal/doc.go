// Package seal implements the seal record, unseal shares and unsealing. It creates a cluster's root
// key and barrier key store. The root key is derived from a secret that is split into n shares. Any
// k shares open the seal record. The result, of type Opened, provides the Barrier and rotates the
// barrier's keys. For auto-unseal, the record also holds the root key encrypted by a Wrapper.
//
// The package never stores, sends or logs anything, and does not know who submits a share. Raft,
// HTTP, policy and audit are left to callers. The root key lives only in Opened, until Wipe, and is
// disclosed only to the Wrappers passed to Wrap.
//
// Invariant: a share counts toward the threshold only if it is verified to belong to this cluster
// and generation and was not already submitted. Any other input is rejected immediately with a
// specific error and changes nothing. Valid shares open only the record they were issued for and
// that record's successors. An altered record does not open, because its fields are the associated
// data of the encrypted key store.
//
// Start reading at Create, then Unsealing.Submit, Record.verify and Opened.NextKeyVersion. For
// auto-unseal, see Opened.Wrap and Record.Unwrap.
package seal
