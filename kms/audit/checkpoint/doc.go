// Package checkpoint grows the hash tree over this node's audit log, has the cluster accept its
// heads, signs them, and compares the files with them.
//
// It serves no request, and no request waits for it, except one that asks for a proof.
//
// Invariant: a checkpoint is signed only after the replicated state has accepted it, and covers only
// synced records. A tree that cannot be continued ends with a finding.
//
// Start reading at [Service.Checkpoint]. begin.go starts a tree, check.go compares the files with it,
// sign.go has what leaves the node, and publish.go writes it to disk. DESIGN.md has the reasons.
package checkpoint
