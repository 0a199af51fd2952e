package wire

// AuditRotation is the answer of sys/audit-rotate.
type AuditRotation struct {
	Node     string `json:"node_id"`
	FirstSeq uint64 `json:"first_seq"` // of the active segment; all records before it are in closed ones
}
