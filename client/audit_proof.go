package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// AuditLogs lists the hash trees over the audit logs of all nodes, past ones included, with their
// latest checkpoints and findings. It requires read on sys/audit-log/trees.
func (s Sys) AuditLogs(ctx context.Context) (wire.AuditLogs, error) {
	return fetch[wire.AuditLogs](ctx, s.c, call{method: http.MethodGet, path: "sys/audit-log/trees"})
}

// CheckpointAudit is AuditLogs after each node has made a checkpoint. The nodes keep what a later
// proof from these checkpoints needs. It requires update on sys/audit-log/checkpoint.
func (s Sys) CheckpointAudit(ctx context.Context) (wire.AuditLogs, error) {
	return fetch[wire.AuditLogs](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-log/checkpoint"})
}

// VerifyAudit has each node compare its files with a new checkpoint, and waits for all of them.
// progress, which may be nil, gets the state every few seconds. A problem or a missing node is no
// error: look at the verdicts. It requires update and sudo on sys/audit-log/verify.
func (s Sys) VerifyAudit(ctx context.Context, progress func(wire.AuditVerification)) (wire.AuditVerification, error) {
	for id := ""; ; {
		v, err := fetch[wire.AuditVerification](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-log/verify", body: wire.AuditVerifyRequest{ID: id}})
		if err != nil || v.Done {
			return v, err
		}
		if id = v.ID; progress != nil {
			progress(v)
		}
	}
}

// AuditConsistency returns the proof that a tree at one size extends the same tree at an earlier one.
// It requires update on sys/audit-log/consistency.
func (s Sys) AuditConsistency(ctx context.Context, req wire.AuditConsistencyRequest) (wire.AuditConsistency, error) {
	return fetch[wire.AuditConsistency](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-log/consistency", body: req})
}

// AuditReceipt returns a record with the proof that it is in its node's log; [Sys.SearchAudit] finds
// node and seq. Package auditproof checks the receipt. It requires update and sudo on
// sys/audit-log/receipt.
func (s Sys) AuditReceipt(ctx context.Context, node string, seq uint64) (wire.AuditReceipt, error) {
	return fetch[wire.AuditReceipt](ctx, s.c, call{method: http.MethodPost, path: "sys/audit-log/receipt", body: wire.AuditReceiptRequest{Node: node, Seq: seq}})
}

// AcknowledgeAuditFindings ends the alarms of findings, which stay on record with the reason. It
// requires update and sudo on sys/audit-log/acknowledge.
func (s Sys) AcknowledgeAuditFindings(ctx context.Context, numbers []uint64, reason string) error {
	return s.c.run(ctx, call{method: http.MethodPost, path: "sys/audit-log/acknowledge", body: wire.AuditAcknowledgeRequest{Findings: numbers, Reason: reason}, mutates: true})
}
