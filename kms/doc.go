// Package kms assembles one Signet node. [Open] starts the parts and connects them, and [Service]
// hands them to the server and to package api.
//
// This package defines no operations, does not speak HTTP and never sees a plaintext private key.
// Operations live in the packages below this one, such as transit, jwt, oauth and auth. Plaintext
// transit and issuer keys stay in internal/keyring.
//
// Together the parts guarantee that no operation takes effect or returns a result without a policy
// check and a durable audit record. An acknowledged write is committed and durable. A write that
// may or may not have committed returns errs.OutcomeUnknown. Each unsealed node serves reads while
// it holds a serving lease, and sends its writes to the leader to commit.
//
// Start reading at [Open], then follow a request through [node.Node.Read] and [node.Node.Write],
// with [transit.Service.Sign] as an example. DESIGN.md explains the package boundaries.
package kms
