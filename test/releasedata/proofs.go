package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
)

// proofs saves what an auditor would: the trust file, the head of the audit log's tree, and a receipt.
// It acknowledges the findings that moveAudit and repairAudit have caused.
func (d *server) proofs() error {
	if r, err := d.send(http.MethodGet, "sys/audit-log/trees", nil); err != nil || r.unsupported() {
		return err
	}
	c, err := d.sdk()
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
			if err := sys.AcknowledgeAuditFindings(ctx, []uint64{f.Number}, "the files were moved away"); err != nil {
				return err
			}
			p.Findings++
			if f.Repaired != nil {
				p.Repaired++
			}
		}
	}
	l := logs.Logs[len(logs.Logs)-1]
	receipt, err := sys.AuditReceipt(ctx, l.NodeID, l.LastSeq())
	p.Tree, p.Head, p.Receipt, d.m.Proofs = l.ID, l.AuditTreeHead, receipt.Receipt, p
	return err
}

func (d *server) sdk() (*client.Client, error) {
	return client.New(client.Config{Addresses: []string{d.api.URL}, Token: client.StaticToken(wire.SecretOf(d.m.RootToken))})
}

// repairAudit takes a segment out of the audit log and puts it back, which leaves a repaired finding.
func (d *server) repairAudit() error {
	segments, _ := filepath.Glob(filepath.Join(d.dir, "audit", "audit-*.log.gz"))
	if len(segments) == 0 {
		return errors.New("the audit log has no closed segment")
	}
	c, err := d.sdk()
	if err != nil {
		return err
	}
	defer c.Close()
	away := filepath.Join(d.dir, "away")
	for _, move := range [][2]string{{segments[0], away}, {away, segments[0]}} {
		if err := os.Rename(move[0], move[1]); err != nil {
			return err
		}
		if _, err := c.Sys().VerifyAudit(context.Background(), nil); err != nil {
			return err
		}
	}
	return nil
}
