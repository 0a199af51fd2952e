package wire

import "time"

// AuditLogs is the response data for GET sys/audit-log/trees and POST sys/audit-log/checkpoint.
type AuditLogs struct {
	Logs []AuditLog `json:"logs"` // in the order in which their trees began
	// Without names the members that have no tree yet, because they were not unsealed since the upgrade or their join.
	Without []string `json:"without,omitempty"`
}

// AuditLog is a tree with its signed checkpoint, and what its node says about it.
type AuditLog struct {
	AuditTree
	Key        string `json:"key"`        // the log's public key, as a verifier key of c2sp.org/signed-note
	Checkpoint string `json:"checkpoint"` // c2sp.org/tlog-checkpoint

	// Why is set if no node answered for the log: an AuditNode constant. The rest is then absent.
	Why       string    `json:"why,omitempty"`
	Committed uint64    `json:"committed,omitzero"` // seq of the node's newest record, if the tree is active
	Waiting   time.Time `json:"waiting,omitzero"`   // since when records wait for a checkpoint that fails or is catching up
	Checked   time.Time `json:"checked,omitzero"`   // when the node last compared all its files with the tree

	Witnesses []AuditWitness `json:"witnesses,omitempty"` // those in the node's configuration
}

// AuditVerifyRequest is the body of POST sys/audit-log/verify.
type AuditVerifyRequest struct {
	ID string `json:"id,omitempty"` // of the verification to go on with; empty to start one
}

// AuditVerification is the response data for POST sys/audit-log/verify. Ask again with its ID, within
// a minute, until Done is set.
type AuditVerification struct {
	ID      string         `json:"id"`
	Done    bool           `json:"done"`
	Logs    []AuditVerdict `json:"logs"`
	Without []string       `json:"without,omitempty"` // as in AuditLogs
}

// AuditVerdict is the result of comparing one log's files with its checkpoint.
type AuditVerdict struct {
	AuditLog
	Done     bool   `json:"done"`              // the comparison has ended; never set together with Why or Error
	Error    string `json:"error,omitempty"`   // why it could not end
	Progress uint64 `json:"progress,omitzero"` // seq that it has reached

	Compared  *AuditSeqs     `json:"compared,omitempty"` // absent if the tree is empty or wholly pruned
	Problems  []AuditProblem `json:"problems,omitempty"`
	Unhashed  []AuditSeqs    `json:"unhashed,omitempty"`  // records that were lost before they were hashed, and are there again
	Uncovered []AuditSeqs    `json:"uncovered,omitempty"` // records before this tree that are on disk and in no tree
}

// AuditConsistencyRequest is the body of POST sys/audit-log/consistency.
type AuditConsistencyRequest struct {
	Tree string `json:"tree"` // its id
	From int64  `json:"from"` // sizes, with 0 < From <= To
	To   int64  `json:"to"`
}

// AuditConsistency is a consistency proof (RFC 6962, section 2.1.2), or the reason for which there is none.
type AuditConsistency struct {
	Proof [][]byte `json:"proof"`
	Why   string   `json:"why,omitempty"` // AuditPruned, AuditRewritten, or an AuditNode constant
}

// AuditPruned means that a proof needs hashes that were pruned with their records.
const AuditPruned = "pruned"

// AuditReceiptRequest is the body of POST sys/audit-log/receipt.
type AuditReceiptRequest struct {
	Node string `json:"node"`
	Seq  uint64 `json:"seq"`
}

// AuditReceipt is the response data for POST sys/audit-log/receipt.
type AuditReceipt struct {
	Receipt string `json:"receipt"` // c2sp.org/tlog-proof; package auditproof reads it
}

// AuditAcknowledgeRequest is the body of POST sys/audit-log/acknowledge.
type AuditAcknowledgeRequest struct {
	Findings []uint64 `json:"findings"` // their numbers
	Reason   string   `json:"reason"`
}
