package main

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
)

// proofs saves what an auditor would: the trust file, the head of the audit log's tree, and a receipt.
// It acknowledges the finding that moveAudit has caused.
func (d *server) proofs() error {
	if r, err := d.send(http.MethodGet, "sys/audit-log/trees", nil); err != nil || r.unsupported() {
		return err
	}
	c, err := client.New(client.Config{Addresses: []string{d.api.URL}, Token: client.StaticToken(wire.SecretOf(d.m.RootToken))})
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, sys := context.Background(), c.Sys()
	logs, err := sys.CheckpointAudit(ctx)
	if err != nil {
		return err
	}
	p := &proofs{Trust: string(auditproof.FormatTrust(logs))}
	for _, l := range logs.Logs {
		for _, f := range l.Findings {
			if err := sys.AcknowledgeAuditFindings(ctx, []uint64{f.Number}, "the log was moved away"); err != nil {
				return err
			}
			p.Findings++
		}
	}
	l := logs.Logs[len(logs.Logs)-1]
	receipt, err := sys.AuditReceipt(ctx, l.NodeID, l.LastSeq())
	p.Tree, p.Head, p.Receipt, d.m.Proofs = l.ID, l.AuditTreeHead, receipt.Receipt, p
	return err
}
