// Package sealing initializes, unseals and seals a node. It also runs auto-unseal, barrier key
// rotation and seal migration. The API follows Vault in calling a barrier key version a "term".
//
// The cryptography is in package seal. This package never stores an unseal share or the unwrapped
// root key on disk.
//
// Each change to the seal record is a single raft entry, so a crash at any point leaves a record
// that the shares can unseal. The node's Lifecycle lock serializes init, unseal and seal.
//
// Start reading at [Service.Init], [Service.Unseal] and [Service.Seal]. DESIGN.md explains the
// trade-offs.
package sealing
