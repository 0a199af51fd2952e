// Package sys implements the small endpoints below sys/: health, leader, metrics, the mount tables
// and audit log rotation. Sealing, membership, snapshots, policies and quotas are in other
// packages.
//
// It never changes replicated state. Mounts are fixed, and the endpoints that modify them exist
// only for compatibility with Vault clients.
//
// Health and leader need no token and work on a sealed node. Mount and audit log requests always
// pass a policy check.
//
// Start reading at [Service.Health].
package sys
