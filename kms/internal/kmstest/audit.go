package kmstest

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/node"
)

// AuditLog returns the contents of the current audit log file.
func (n *Node) AuditLog() []byte {
	n.T.Helper()
	b, err := os.ReadFile(filepath.Join(n.Dir, "audit", "audit.log"))
	if err != nil {
		n.T.Fatal(err)
	}
	return b
}

// RecordsOf returns the audit records of one request. It fails the test if any record in the log is
// truncated.
func (n *Node) RecordsOf(c *node.Call) []audit.Record {
	n.T.Helper()
	var out []audit.Record
	err := audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, p audit.Parsed) error {
		if p.Truncated {
			n.T.Errorf("truncated audit record: %+v", p)
		}
		if p.RequestID == c.RequestID {
			out = append(out, p.Record)
		}
		return nil
	})
	if err != nil {
		n.T.Fatal(err)
	}
	return out
}
