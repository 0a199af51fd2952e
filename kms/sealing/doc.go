// Package sealing initializes, unseals and seals a node. It also runs auto-unseal, barrier key
// rotation and seal migration. The API follows Vault in calling a barrier key version a "term".
//
// It implements no cryptography; package seal does. It never stores a share or the unwrapped root
// key on disk.
//
// Each change to the seal record is a single log entry, so the shares unseal the cluster after a
// crash at any point. The node's Lifecycle lock serializes init, unseal and seal.
//
// Start reading at [Service.Init], [Service.Unseal] and [Service.Seal]. DESIGN.md explains the
// trade-offs.
package sealing
