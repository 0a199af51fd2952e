// Package cosign sends this node's checkpoints to its outside witnesses, and keeps their cosignatures.
//
// It serves no request. No checkpoint waits for a witness, and no request except one for a proof.
//
// Invariant: a log is called forked only if a witness refuses a proof that holds for the accepted head,
// or holds more than the log has. Tiles that give no proof are no finding.
//
// Start reading at [Service.Run]. submit.go has one exchange with one witness, and files.go what is
// kept on disk. "Outside witnesses" in ../checkpoint/DESIGN.md has the reasons.
package cosign
