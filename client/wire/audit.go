package wire

// AuditRotation is the response data for POST sys/audit-rotate.
type AuditRotation struct {
	Node string `json:"node_id"` // The ID of the node that rotated its log.
	// The sequence number at which the current audit log file starts. Earlier records are in rotated files.
	FirstSeq uint64 `json:"first_seq"`
}
