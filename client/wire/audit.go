package wire

// AuditRotation is the response data for POST sys/audit-rotate.
type AuditRotation struct {
	Node     string `json:"node_id"`
	FirstSeq uint64 `json:"first_seq"` // sequence number at which the current audit log file starts; earlier records are in rotated files
}
