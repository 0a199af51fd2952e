package wire

// AuditRotation is the response data for POST sys/audit-rotate.
type AuditRotation struct {
	Node     string `json:"node_id"`
	FirstSeq uint64 `json:"first_seq"` // first sequence number of the active segment; earlier records are in rotated segments
}
