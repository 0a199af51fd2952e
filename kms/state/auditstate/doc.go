// Package auditstate is the part of the replicated state that makes the cluster a witness of each
// node's audit log: the latest checkpoint of every hash tree, and the findings against it.
//
// It reads no log and signs nothing.
//
// Invariant: a tree's head is replaced only by one that provably extends it, and no command or restore
// into a running cluster removes a tree or a finding.
//
// Start reading at [Tree], then [Checkpoint].
package auditstate
