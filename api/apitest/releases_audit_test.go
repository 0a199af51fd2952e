package apitest_test

import (
	"slices"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
)

// checkTree checks that the release's audit log is adopted, or that its tree goes on and its proofs hold.
func (m *releaseManifest) checkTree(t *testing.T, n *apitest.Node) {
	t.Helper()
	sys := n.Client(n.Root()).Sys()
	v, err := sys.VerifyAudit(t.Context(), nil)
	must(t, err)
	l := v.Logs[len(v.Logs)-1]
	if !l.Done || len(l.Problems) > 0 || l.Compared == nil || l.Compared.From != l.FirstSeq || l.Compared.To <= uint64(m.Records) {
		t.Fatalf("the verdict on %d records of the release is %+v", m.Records, l)
	}
	p := m.Proofs
	if p == nil {
		if len(v.Logs) != 1 || len(l.Findings) > 0 || l.FirstSeq != 1 || l.Adopted < uint64(m.Records) {
			t.Errorf("the %d records of the release were not adopted: %+v", m.Records, v.Logs)
		}
		return
	}
	var findings []wire.AuditFinding
	for _, l := range v.Logs {
		findings = append(findings, l.Findings...)
	}
	if l.ID != p.Tree || len(findings) != p.Findings || slices.ContainsFunc(findings, func(f wire.AuditFinding) bool { return f.Acknowledged == nil }) {
		t.Fatalf("the tree %s with %d acknowledged findings does not go on: %+v", p.Tree, p.Findings, v.Logs)
	}
	if repaired := slices.DeleteFunc(findings, func(f wire.AuditFinding) bool { return f.Repaired == nil }); len(repaired) != p.Repaired {
		t.Errorf("want %d repaired findings: %+v", p.Repaired, repaired)
	}
	c, err := sys.AuditConsistency(t.Context(), wire.AuditConsistencyRequest{Tree: l.ID, From: p.Head.Size, To: l.Size})
	var proof tlog.TreeProof
	for _, h := range c.Proof {
		proof = append(proof, tlog.Hash(h))
	}
	must(t, err, tlog.CheckTree(proof, l.Size, tlog.Hash(l.Root), p.Head.Size, tlog.Hash(p.Head.Root)))
	trust, err := auditproof.ParseTrust([]byte(p.Trust))
	must(t, err)
	fresh, err := sys.AuditReceipt(t.Context(), l.NodeID, l.FirstSeq)
	must(t, err)
	for _, receipt := range []string{p.Receipt, fresh.Receipt} {
		_, err := trust.OpenReceipt([]byte(receipt))
		must(t, err)
	}
}
