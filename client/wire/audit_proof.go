package wire

import "time"

// AuditLogs is the response data for GET sys/audit-log/trees and POST sys/audit-log/checkpoint.
type AuditLogs struct {
	Logs []AuditLog `json:"logs"` // The logs, in the order in which their hash trees started.
	// The nodes that have no hash tree yet, because they haven't been unsealed since they were upgraded or joined.
	Without []string `json:"without,omitempty"`
}

// AuditLog describes an audit log's hash tree, its signed checkpoint, and the status that its node reports.
type AuditLog struct {
	AuditTree
	Key        string `json:"key"`        // The log's public key, as a verifier key in the format of c2sp.org/signed-note.
	Checkpoint string `json:"checkpoint"` // The signed checkpoint, in the format of c2sp.org/tlog-checkpoint.

	// Why no node responded for this log, such as `sealed`, `silent`, or `removed`. `committed`, `waiting`, `checked`,
	// and `witnesses` are then absent.
	Why       string `json:"why,omitempty"`
	Committed uint64 `json:"committed,omitzero"` // The sequence number of the node's newest record, if the tree is active.
	// Since when records have been waiting for a checkpoint that is failing or catching up.
	Waiting time.Time `json:"waiting,omitzero"`
	Checked time.Time `json:"checked,omitzero"` // When the node last compared all its files with the tree.

	Witnesses []AuditWitness `json:"witnesses,omitempty"` // The witnesses in the node's configuration.
}

// AuditVerifyRequest is the body of POST sys/audit-log/verify.
type AuditVerifyRequest struct {
	ID string `json:"id,omitempty"` // The ID of the verification to continue. Omit it to start a new one.
}

// AuditVerification is the response data for POST sys/audit-log/verify. Until `done` is true, repeat the request with
// this `id` within a minute.
type AuditVerification struct {
	ID   string         `json:"id"`   // The ID of the verification.
	Done bool           `json:"done"` // Whether the verification has finished.
	Logs []AuditVerdict `json:"logs"` // The result for each log so far.
	// The nodes that have no hash tree yet, because they haven't been unsealed since they were upgraded or joined.
	Without []string `json:"without,omitempty"`
}

// AuditVerdict is the result of comparing one log's files with its checkpoint.
type AuditVerdict struct {
	AuditLog
	Done     bool   `json:"done"`              // Whether the comparison has finished. It is never true together with `why` or `error`.
	Error    string `json:"error,omitempty"`   // Why the comparison couldn't finish.
	Progress uint64 `json:"progress,omitzero"` // The sequence number that the comparison has reached.

	// The records that were compared. It is absent if the tree is empty or completely pruned.
	Compared  *AuditSeqs     `json:"compared,omitempty"`
	Problems  []AuditProblem `json:"problems,omitempty"`  // The places where the files contradict the checkpoint.
	Unhashed  []AuditSeqs    `json:"unhashed,omitempty"`  // Records that were lost before they were hashed, and have since reappeared.
	Uncovered []AuditSeqs    `json:"uncovered,omitempty"` // Records on disk that are older than this tree and aren't in any tree.
}

// AuditConsistencyRequest is the body of POST sys/audit-log/consistency.
type AuditConsistencyRequest struct {
	Tree string `json:"tree" api:"required"` // The ID of the hash tree.
	From int64  `json:"from" api:"required"` // The size of the earlier tree, at least 1.
	To   int64  `json:"to" api:"required"`   // The size of the later tree, at least `from`.
}

// AuditConsistency is a consistency proof (RFC 6962, section 2.1.2), or the reason why there is none.
type AuditConsistency struct {
	Proof [][]byte `json:"proof"` // The hashes that make up the proof.
	// Why there is no proof: `pruned`, `rewritten`, or the reason why the node didn't respond, such as `sealed`.
	Why string `json:"why,omitempty"`
}

// AuditPruned means that a proof needs hashes that were pruned with their records.
const AuditPruned = "pruned"

// AuditReceiptRequest is the body of POST sys/audit-log/receipt.
type AuditReceiptRequest struct {
	Node string `json:"node" api:"required"` // The ID of the node that wrote the record.
	Seq  uint64 `json:"seq" api:"required"`  // The sequence number of the record.
}

// AuditReceipt is the response data for POST sys/audit-log/receipt.
type AuditReceipt struct {
	// A proof that the record is in the log, in the format of c2sp.org/tlog-proof.
	//
	// Package auditproof reads it.
	Receipt string `json:"receipt"`
}

// AuditAcknowledgeRequest is the body of POST sys/audit-log/acknowledge.
type AuditAcknowledgeRequest struct {
	Findings []uint64 `json:"findings" api:"required"` // The numbers of 1 to 1,000 findings (integrity failures) to acknowledge.
	Reason   string   `json:"reason" api:"required"`   // An explanation of at most 1,024 bytes, which is stored with each finding.
}
